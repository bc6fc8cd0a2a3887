import { useLayoutEffect, useMemo, useRef, useState } from 'preact/hooks';

/** Number of rows rendered before and after the middle of the window. */
const ROWS_AROUND = 60;
/** The window moves after the user scrolls this many rows away from its middle. */
const SLACK_ROWS = 20;
/** The height of a row that isn't rendered, in pixels. A rendered row is taller if it wraps. */
const ROW_HEIGHT = 22;

/** Where the user has scrolled to. */
interface ScrollPosition {
  /** The current row at that time. The position is obsolete after it changes. */
  current: object;
  middle: number;
  /** The first visible row, and how many of its pixels are above the visible area. */
  top: number;
  hiddenPixels: number;
}

/**
 * Selects the rows of a long list to render: those around the current row, or around the place
 * that the user scrolls to. Empty space stands for the other rows, so the scroll bar covers all.
 *
 * @param resetKeys If one of these or `currentIndex` changes, the list returns to the current row.
 */
export function useRowWindow(count: number, currentIndex: number, resetKeys: unknown[]) {
  const ref = useRef<HTMLDivElement>(null);
  const current = useMemo(() => ({}), [currentIndex, ...resetKeys]);
  const [lastScrolled, setScrolled] = useState<ScrollPosition>();
  const scrolled = lastScrolled?.current === current ? lastScrolled : undefined;
  const middle = scrolled?.middle ?? currentIndex;
  const first = Math.max(0, middle - ROWS_AROUND);
  const end = Math.min(count, middle + ROWS_AROUND);

  useLayoutEffect(() => {
    const list = ref.current as HTMLDivElement;
    const row = list.children[(scrolled?.top ?? currentIndex) - first] as HTMLElement | undefined;
    const offset = scrolled?.hiddenPixels ?? -list.clientHeight / 2;
    list.scrollTop = row ? row.offsetTop + offset : (scrolled?.top ?? 0) * ROW_HEIGHT;
  }, [current, scrolled]);

  const onScroll = () => {
    const { children, scrollTop, clientHeight } = ref.current as HTMLDivElement;
    const rows = [...children] as HTMLElement[];
    const nearest = Math.max(
      0,
      rows.findLastIndex(({ offsetTop }) => offsetTop <= scrollTop),
    );
    const row = rows[nearest];
    if (!row) return;
    const distance = scrollTop - row.offsetTop;
    const isInRow = distance >= 0 && distance < row.offsetHeight;
    const skipped = isInRow ? 0 : Math.floor(distance / ROW_HEIGHT);
    const top = Math.min(count - 1, Math.max(0, first + nearest + skipped));
    const nextMiddle = top + Math.min(ROWS_AROUND, Math.round(clientHeight / ROW_HEIGHT / 2));
    if (Math.abs(nextMiddle - middle) <= SLACK_ROWS) return;
    const hiddenPixels = distance - skipped * ROW_HEIGHT;
    setScrolled({ current, middle: nextMiddle, top, hiddenPixels });
  };

  const style = {
    '--before': `${first * ROW_HEIGHT}px`,
    '--after': `${(count - end) * ROW_HEIGHT}px`,
  };
  return { first, end, listProps: { ref, onScroll, style } };
}
