import type { SeriesPoint } from '@skep/contracts';
import { presentPoint, splitAtGaps } from '@skep/dashboard-model';
import type { VNode } from 'preact';
import type { Timeline } from './chart.tsx';
import { formatPerSecond, formatShare } from './format.ts';

const WIDTH = 180;
const HEIGHT = 32;
/** The least height of the scale, in requests a second. */
const FLOOR = 0.1;

/** A small chart of requests, with those that failed in red, and the present figures. */
export function Sparkline({
  points,
  stepMs,
  startAtMs,
  endAtMs,
}: Timeline<SeriesPoint> & { readonly startAtMs: number }): VNode {
  const top = Math.max(FLOOR, ...points.map(({ traffic }) => traffic?.requestsPerSecond ?? 0));
  const xOf = (atMs: number): string => ((WIDTH * (atMs - startAtMs)) / (endAtMs - startAtMs)).toFixed(1);
  const pathsOf = (figure: 'requestsPerSecond' | 'serverErrorsPerSecond'): { line: string; area: string } => {
    const yOf = (point?: SeriesPoint): string => (HEIGHT * (1 - (point?.traffic?.[figure] ?? 0) / top)).toFixed(1);
    const paths = { line: '', area: '' };
    for (const run of splitAtGaps(points, stepMs)) {
      const left = xOf((run[0]?.atMs ?? 0) - stepMs);
      const line = `M${left} ${yOf(run[0])}${run.map((point) => `L${xOf(point.atMs)} ${yOf(point)}`).join('')}`;
      paths.line += line;
      paths.area += `${line}V${HEIGHT}H${left}Z`;
    }
    return paths;
  };
  const requests = pathsOf('requestsPerSecond');
  const shade = points.map((one) => (one.partial ? `M${xOf(one.atMs - stepMs)} 0v${HEIGHT}H${xOf(one.atMs)}V0Z` : ''));
  const { traffic: now, partial } = presentPoint(points, endAtMs) ?? {};
  return (
    <span class="sparkline">
      <svg viewBox={`0 0 ${WIDTH} ${HEIGHT}`} width={WIDTH} role="img" aria-label="Requests and errors">
        <path class="partial area" d={shade.join('')} />
        <path class="blue area" d={requests.area} />
        <path class="red" d={pathsOf('serverErrorsPerSecond').area} />
        <path class="blue line" d={requests.line} />
      </svg>
      <span class="muted">
        {now === undefined ? 'unknown now' : formatPerSecond(now.requestsPerSecond)}
        {now !== undefined && now.serverErrorsPerSecond > 0 && (
          <b> {formatShare(now.serverErrorsPerSecond / now.requestsPerSecond)} 5xx</b>
        )}
        {partial && ', partial'}
      </span>
    </span>
  );
}
