import { expect, test } from 'vitest';
import type { Schemas } from '../../lib/api.ts';
import { checkpoint_grid, choosing, type Grid, matching_scores, runs_by_task } from './score_grid.ts';

const column = (id: string, more: Partial<Schemas['CheckpointColumn']> = {}): Schemas['CheckpointColumn'] => ({
  id, task: id[0]!, metric: 'acc', filter: 'none', shots: 0, n: 12, settings: [], settings_label: '', higher_is_better: true, measures_divergence: false, ...more });
const cells = (name: string, columns: number[]) => columns.map((index) => ({ column: index, job: `${name}${index}`, run: 1, value: 0.5, interval: null, notes: [] }));
const row = (name: string, columns: number[]) => ({ model: { name, commit: 'c', dtype: 'float32', parameters: null, is_directory: false }, cells: cells(name, columns) });
const layout = (grid: Grid) => grid.rows.map(({ title, places }) => [title, ...places.map(({ cell, elsewhere }) => cell?.job ?? elsewhere?.label ?? '')]);
const table = { columns: [column('r'), column('q6', { n: 6 }), column('q12')], rows: [row('a', [0, 1, 2]), row('b', [2]), row('c', [1]), row('d', [2])] };

test('a checkpoint has one row, and a task the setting that most share', () => {
  const grid = checkpoint_grid(table, []);
  expect(grid.columns.map(({ task, facts }) => [task, ...facts])).toEqual([['q', 'acc', '12 items'], ['r', 'acc', '12 items']]);
  expect(layout(grid)).toEqual([['a', 'a2', 'a0'], ['b', 'b2', ''], ['c', '6 items', ''], ['d', 'd2', '']]);
});

test('another setting can be chosen, and the first one again', () => {
  const q = checkpoint_grid(table, []).columns[0]!, chosen = choosing(['r'], q, q.settings[1]!);
  expect(layout(checkpoint_grid(table, chosen)).map((one) => one[1])).toEqual(['a1', '12 items', 'c1', '12 items']);
  expect(choosing(chosen, q, q.settings[0]!)).toEqual(['r']);
});

test('a search shows a setting that its checkpoints have', () => {
  expect(layout(checkpoint_grid(matching_scores(table, 'C'), ['q12']))).toEqual([['c', 'c1']]);
});

test('scores that are not comparable never have the same label', () => {
  const { columns } = checkpoint_grid({ columns: ['q1', 'q2', 'q3'].map((id) => column(id)), rows: [row('a', [0, 1, 2])] }, []);
  expect(new Set(columns[0]!.settings.map(({ label }) => label)).size).toBe(3);
});

test('an adapter has its own name, and not its base’s', () => {
  const base = row('org/base', [2]), tuned = { ...base, model: { ...base.model, options: 'peft=lora@0123456789ab' } };
  expect(checkpoint_grid({ ...table, rows: [base, tuned] }, []).rows.map(({ title }) => title)).toEqual(['org/base', './lora']);
});

test('a KL divergence is not labelled with the runs’ own metric', () => {
  const columns = [column('k', { metric: 'bits_per_byte', measures_divergence: true })];
  expect(checkpoint_grid({ columns, rows: [row('a', [0])] }, []).columns[0]!.facts).toEqual(['KL ↓', '12 items']);
});

test('an experiment’s variants share a task, and a repeated run is ranked once', () => {
  const entry = (name: string, columns: number[]) => ({ model: 'm', variant: 'num_fewshot', name, runs: [], cells: cells('m', columns) });
  const experiment = { model_count: 1, columns: [column('q0'), column('q5', { shots: 5 })], rows: [entry('x/v1', [0]), entry('x/v2', [1]), entry('x/v3', []), entry('x/v4', [0])] };
  expect(runs_by_task(experiment, () => true).map(({ runs }) => runs.map(({ label }) => label))).toEqual([['x/v1', 'x/v2']]);
});
