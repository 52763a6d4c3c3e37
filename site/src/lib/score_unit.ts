// How a score is written, as in the summary: a share in percent with its changes in points, and any other score in its own unit.
import { fixed, kNone } from './format.ts';

// What a reply says about a metric. `metric` may end in a filter.
export interface Measure { metric: string; higher_is_better?: boolean | null; is_proportion?: boolean }
interface Bounds { low: number; high: number }

export interface Unit {
  is_share: boolean;
  factor: number;  // From a value to the number that is shown.
  score: (value: number | null) => string;  // "62.5%"
  range: (interval: Bounds) => string;  // "47.0 to 75.8"
  change: (difference: number) => string;  // "-17.5"
  change_range: (interval: Bounds) => string;  // "-31.9 to +7.2"
}

function unit(is_share: boolean, digits: (value: number) => string): Unit {
  const change = (difference: number) => {
    const size = digits(Math.abs(difference));
    return Number(size) === 0 ? size : (difference < 0 ? '-' : '+') + size;
  };
  return {
    is_share, change, factor: is_share ? 100 : 1,
    score: (value) => (value === null || !Number.isFinite(value) ? kNone : digits(value) + (is_share ? '%' : '')),
    range: ({ low, high }) => `${digits(low)} to ${digits(high)}`,
    change_range: ({ low, high }) => `${change(low)} to ${change(high)}`,
  };
}

export const kPercent = unit(true, (value) => fixed(100 * value, 1));
export const kOwnUnit = unit(false, (value) => (Math.abs(value) < 1e4 ? String(Number(value.toPrecision(4))) : value.toExponential(3)));

// The names of is_share_metric() in src/wire/results/metric_traits.cc, and the mean over samples.
const kShareNames = /(^|_)((acc|accuracy|exact_match|em|f1|precision|recall|muster)(_|$)|(pass|maj)@)|^avg@/i;

// `values` are the scores that will share the unit.
export function unit_of({ metric, higher_is_better, is_proportion }: Measure, ...values: (number | null)[]): Unit {
  const is_share = (is_proportion === true || kShareNames.test(metric.split(/[, ]/)[0]!)) && higher_is_better !== false;
  return is_share && values.every((value) => value === null || (value >= 0 && value <= 1)) ? kPercent : kOwnUnit;
}

export function score_text(of: Measure, value: number | null): string {
  return unit_of(of, value).score(value);
}
