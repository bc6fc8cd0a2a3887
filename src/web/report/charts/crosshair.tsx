import { useEffect, useRef } from 'preact/hooks';
import type { TimeRange } from '../../shared/time-range.ts';
import { useReport } from '../report-state.ts';

/** Draws a vertical line at the time that the user is hovering over in any chart. */
export function Crosshair({ range }: { range: TimeRange }) {
  const { hoverTime } = useReport();
  const line = useRef<HTMLElement>(null);
  useEffect(() => {
    const { from, to } = range;
    return hoverTime.subscribe((time = Number.NaN) => {
      if (!line.current) return;
      line.current.hidden = !(time >= from && time <= to);
      line.current.style.left = `${(100 * (time - from)) / (to - from)}%`;
    });
  }, [hoverTime, range]);
  return <i class="crosshair" hidden ref={line} />;
}
