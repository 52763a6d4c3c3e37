import { expect, test } from 'vitest';
import { type Row, summary_blocks } from './summary_lines.ts';

const row = (is_share: boolean, difference: number): Row => ({
  task: 't', metric: 'm', is_share, is_at_chance: false,
  cells: [{ score: 0, text: '' }, { score: difference, text: '', change: { difference, text: '', trend: 'unclear' } }],
});
const summary_lines = (rows: Row[], is_expanded = false) => summary_blocks(rows, () => is_expanded).flatMap(({ lines }) => lines);

test('a perplexity shares no axis with points', () => {
  expect(summary_lines([row(true, 0.25), row(false, 900)]).map(({ plot }) => plot?.value)).toEqual([25, undefined]);
  expect(summary_lines([row(false, 900)]).map(({ plot }) => plot?.value)).toEqual([900]);
});

test('groups follow their task, and only the first are shown until all are wanted', () => {
  const values = [-0.5, 0].map((difference, i) => ({ value: `v${i}`, questions: 4, cells: row(true, difference).cells }));
  const rows = [{ ...row(true, 0.25), group_by: [{ column: 'topic', notes: [], shown: 1, values }] }, row(true, 0.125)];
  const listed = (is_expanded: boolean) => summary_lines(rows, is_expanded).map(({ group, plot }) => `${group?.value ?? 'task'} ${plot?.value}`);
  expect(listed(false)).toEqual(['task 25', 'v0 -50', 'task 12.5']);
  expect(listed(true)).toEqual(['task 25', 'v0 -50', 'v1 0', 'task 12.5']);
});
