import { span } from '../../lib/time.ts';

/** The SVG path of one column per time slot, in a box that is `busy.length` wide and 100 high. */
export function busy_path(busy: number[]): string {
  return `M0 100${busy.map((percent) => `V${100 - percent}h1`).join('')}V100z`;
}

/** The percentage of the whole run in which the machine held a lease. */
export function busy_percent(busy: number[]): number {
  return Math.round(busy.reduce((sum, percent) => sum + percent, 0) / Math.max(1, busy.length));
}

/** A label of the time axis. Short runs need tenths of a second. */
export function axis_time(ms: number): string {
  return ms < 10_000 ? `${(ms / 1000).toFixed(1)} s` : span(ms / 1000);
}
