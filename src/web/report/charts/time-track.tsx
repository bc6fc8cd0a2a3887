import type { ComponentChildren, Ref } from 'preact';
import { useRef, useState } from 'preact/hooks';
import { getRangeDuration, type TimeRange } from '../../shared/time-range.ts';
import { useReport } from '../report-state.ts';
import { Crosshair } from './crosshair.tsx';

/** A shorter movement of the mouse is a click. */
const MIN_DRAG_PIXELS = 4;

/**
 * Draws an element whose width represents the charts' whole time span. Like every chart, it shares
 * the hovered time, and dragging the mouse across it sets the message diagram's time range.
 */
export function TimeTrack({
  className,
  box,
  children,
}: {
  className: string;
  box?: Ref<HTMLDivElement>;
  children: ComponentChildren;
}) {
  const { hoverTime, span, setView } = useReport();
  const start = useRef<{ x: number; fraction: number }>(undefined);
  /** The dragged range, as fractions of the width. */
  const [dragged, setDragged] = useState<TimeRange>();
  const toTime = (fraction: number) => span.from + fraction * getRangeDuration(span);
  const measureDrag = (event: PointerEvent) => {
    if (!start.current || Math.abs(event.clientX - start.current.x) < MIN_DRAG_PIXELS)
      return undefined;
    const ends = [start.current.fraction, getFraction(event)];
    return { from: Math.min(...ends), to: Math.max(...ends) };
  };
  const endDrag = () => {
    start.current = undefined;
    setDragged(undefined);
  };
  return (
    <div
      class={className}
      ref={box ?? null}
      onPointerDown={(event) => {
        if (event.pointerType === 'mouse' && event.button === 0)
          start.current = { x: event.clientX, fraction: getFraction(event) };
      }}
      onPointerMove={(event) => {
        hoverTime.publish(toTime(getFraction(event)));
        const range = measureDrag(event);
        // After the capture, the children get no click when the drag ends.
        if (range) event.currentTarget.setPointerCapture(event.pointerId);
        setDragged(range);
      }}
      onPointerUp={(event) => {
        const range = measureDrag(event);
        if (range && range.from < range.to)
          setView({ from: toTime(range.from), to: toTime(range.to) });
        endDrag();
      }}
      onPointerLeave={() => {
        hoverTime.publish(undefined);
        endDrag();
      }}
    >
      <Crosshair range={span} />
      {children}
      {dragged && (
        <i
          class="dragged"
          style={{ left: `${100 * dragged.from}%`, right: `${100 * (1 - dragged.to)}%` }}
        />
      )}
    </div>
  );
}

/** Returns the pointer's horizontal position in the element, from 0 to 1. */
function getFraction({ clientX, currentTarget }: PointerEvent): number {
  const { left, width } = (currentTarget as Element).getBoundingClientRect();
  return Math.min(1, Math.max(0, (clientX - left) / width));
}
