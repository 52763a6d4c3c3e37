import { expect, test } from 'vitest';
import type { Schemas } from '../../lib/api.ts';
import { checkpoint_grid } from './checkpoint_grid.ts';

const column = (task: string, settings: string[], shots = 0): Schemas['CheckpointColumn'] => ({ task, metric: 'acc', filter: 'none', shots, n: 12, settings, settings_label: '', higher_is_better: true });
const row = (name: string, columns: number[]) => ({
  model: { name, commit: 'c', dtype: 'float32', parameters: null, is_directory: false },
  cells: columns.map((index) => ({ column: index, job: `${name}${index}`, run: 1, value: 0.5, interval: null, notes: [] })),
});
const layout = (columns: Schemas['CheckpointColumn'][], rows: ReturnType<typeof row>[]) => checkpoint_grid({ columns, rows }).rows.map((one) => [one.variant, ...one.cells.map((cell) => cell.job)]);

test('a variant is a row, and a task is one column', () => {
  const columns = [column('q', ['chat', 'prompt "a, b"']), column('r', ['chat', 'prompt "a, b"']), column('q', ['chat']), column('r', ['chat'])];
  expect(checkpoint_grid({ columns, rows: [] }).tasks).toEqual(['q', 'r'].map((task) => ({ task, facts: ['acc', '12 items', 'chat'] })));
  expect(layout(columns, [row('m', [0, 1, 2, 3])])).toEqual([['default settings', 'm3', 'm2'], ['prompt "a, b"', 'm1', 'm0']]);
});

test('tasks with settings of their own share a row', () => {
  expect(layout([column('q', ['chat']), column('r', [], 5)], [row('m', [0, 1])])).toEqual([['', 'm1', 'm0']]);
});

test('scores that are not comparable never have the same label', () => {
  const labels = layout([column('q', []), column('q', []), column('q', [])], [row('a', [0]), row('b', [1]), row('c', [2])]).map(([label]) => label);
  expect(new Set(labels).size).toBe(3);
});
