import { place } from '../../lib/router.svelte.ts';
import { is_overlap } from '../../lib/words.ts';
import { carrying } from '../scores/verdict.ts';
import type { Line } from './summary_lines.ts';

// The page with a line's answers beside the first model's, or else its run's own page.
export function answers_path({ row: { task, metric, cells }, cell: { run, change } }: Line): string | undefined {
  if (run === undefined) return undefined;
  const a = cells[0]!.run;
  const path = change && a !== undefined ? `/compare?${new URLSearchParams({ a, b: run, task, ...(!is_overlap({ metric }) && { only: 'changed' }) }).toString()}` : `/jobs/${run.replace('.', '/')}?task=${encodeURIComponent(task)}`;
  return carrying(path, place.query, ['by', 'group_by']);
}
