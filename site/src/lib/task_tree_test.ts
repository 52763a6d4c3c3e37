import { expect, test } from 'vitest';
import { task_names, task_tree } from './task_tree.ts';

test('groups are followed by their children, and each name is listed once', () => {
  const groups = [{ group: 'all', children: ['stem', 'law'] }, { group: 'stem', children: ['physics', 'all'] }];
  const rows = task_tree(['piqa', 'physics', 'law'], groups);
  expect(rows.map((row) => [...row.ancestors, row.name].join('/'))).toEqual(['all', 'all/stem', 'all/stem/physics', 'all/law', 'piqa']);
});

test.each([
  [{ tasks: ['a', 'b'] }, 'a, b'],
  [{ tasks: ['a', 'b', 'c'], selection: ['group', 'c'] }, 'group, c'],
  [{ tasks: ['a', 'b', 'c', 'd', 'e'], uploaded: true }, 'a, b, c and 2 more (uploaded)'],
])('the tasks of %j', (job, text) => expect(task_names(job)).toBe(text));
