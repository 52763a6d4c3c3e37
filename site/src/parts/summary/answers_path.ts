import { place } from '../../lib/router.svelte.ts';
import { is_overlap } from '../../lib/words.ts';
import { group_changes } from '../items/groups.ts';
import { kAnswersFirst } from '../scores/comparison.ts';
import { carrying } from '../scores/verdict.ts';
import type { Line } from './summary_lines.ts';

// The page with a line's answers beside the first model's, or else its run's own page.
export function answers_path({ row: { task, metric, cells }, grouping, group, model, cell: { change } }: Line): string | undefined {
  const a = cells[0]!.run, run = cells[model]!.run;
  if (run === undefined) return undefined;
  const is_pair = change !== undefined && a !== undefined;
  const query = new URLSearchParams({
    ...(is_pair && { a, b: run }), task,
    ...(is_pair && !is_overlap({ metric }) && { only: 'changed' }),
    ...(is_pair && kAnswersFirst),
    ...(is_pair && cells.length > 2 && { among: String(cells.length) }),
    ...(grouping && group && group_changes(grouping, group.key ?? group.value)),
  });
  return carrying(`${is_pair ? '/compare' : `/jobs/${run.replace('.', '/')}`}?${query.toString()}`, place.query, query.has('group_by') ? ['by'] : ['by', 'group_by']);
}
