import { expect, test, vi } from 'vitest';
import { group_of } from '../items/groups.ts';
import { answers_path } from './answers_path.ts';
import { type Grouping, type Row, summary_blocks } from './summary_lines.ts';

vi.mock('../../lib/router.svelte.ts', () => ({ place: { query: new URLSearchParams() } }));

// The address of the first group's answers for the last of `models` models.
function group_address(models: number, grouping: Pick<Grouping, 'column' | 'part'>): URL {
  const cells = Array.from({ length: models }, (_, i) => ({ run: `job${i}.1`, score: 0, text: '', ...(i > 0 && { change: { difference: 0, text: '', trend: 'unclear' as const } }) }));
  const row: Row = { task: 't', metric: 'acc', is_share: true, is_at_chance: false, cells, group_by: [{ ...grouping, notes: [], shown: 1, values: [{ value: 'a&b…', key: 'a&b c', questions: 4, cells }] }] };
  return new URL(answers_path(summary_blocks([row], () => false).at(-1)!.lines.at(-1)!)!, 'http://pool');
}

test('the row of a label opens its answers in a run', () => {
  const { pathname, searchParams } = group_address(1, { column: 'label', part: 'label' });
  expect([pathname, group_of(searchParams)]).toEqual(['/jobs/job0/1', { group: 'a&b c', part: 'label' }]);
});

test('the row of a column’s value opens its changed answers in a comparison', () => {
  const { pathname, searchParams } = group_address(2, { column: 'topic' });
  expect([pathname, searchParams.get('only'), group_of(searchParams)]).toEqual(['/compare', 'changed', { group: 'a&b c', group_by: 'topic' }]);
});

test('a link from five models says how many there were', () => {
  expect([2, 5].map((models) => group_address(models, { column: 'topic' }).searchParams.get('among'))).toEqual([null, '5']);
});
