// The sentence on one task of a comparison.
import type { Schemas } from '../../lib/api.ts';
import { unit_of } from '../../lib/score_unit.ts';

type Comparison = Pick<Schemas['Comparison'], 'a' | 'b' | 'task' | 'difference' | 'by_loglikelihood' | 'trend'>;

const kVerbs: Record<Schemas['Trend'], string> = { better: 'is better than', worse: 'is worse than', mixed: 'differs from', unclear: 'shows no clear difference from' };

function change_words(size: string, is_share: boolean, interval: string | undefined): string {
  return `: ${size}${is_share ? ' points' : ''}${interval === undefined ? '' : ` (95% interval ${interval})`}`;
}

function measured_change({ a, b, difference, by_loglikelihood }: Comparison): string {
  if (!difference || !a.score || by_loglikelihood) return '';
  const unit = unit_of(a.score, a.score.value, b.score?.value ?? null);
  return change_words(unit.change(difference.value), unit.is_share, unit.change_range(difference));
}

// `rows` are the summary's tasks, or null on a page without a summary. Beside a summary, a task without a row gets no trend,
// because the comparison's own is not corrected for the models' other tasks.
export function task_outcome(comparison: Comparison, [baseline, candidate]: [string, string], rows: Schemas['SummaryRow'][] | null): string {
  const row = rows?.find(({ task }) => task === comparison.task), change = row?.cells[1]?.change;
  const trend = rows === null ? comparison.trend : change?.trend;
  const figures = row && change ? change_words(change.text, row.is_share, change.interval?.text) : measured_change(comparison);
  if (trend === undefined && figures === '') return '';
  return `${candidate} ${trend === undefined ? 'against' : kVerbs[trend]} ${baseline}${figures}.`;
}
