import { expect, test } from 'vitest';
import type { Schemas } from '../../lib/api.ts';
import { runs_by_task } from './experiment_scores.ts';

const column = (id: string, shots: number): Schemas['CheckpointColumn'] => ({
  id, task: 'q', metric: 'acc', filter: 'none', shots, n: 12, settings: [], settings_label: '', higher_is_better: true, measures_divergence: false });

test('an experiment’s variants share a task, and a repeated run is ranked once', () => {
  const cell = (index: number) => ({ column: index, job: `m${index}`, run: 1, value: 0.5, interval: null, notes: [] });
  const entry = (name: string, columns: number[]) => ({ model: 'm', variant: 'num_fewshot', name, runs: [], cells: columns.map(cell) });
  const experiment = { model_count: 1, columns: [column('q0', 0), column('q5', 5)], rows: [entry('x/v1', [0]), entry('x/v2', [1]), entry('x/v3', []), entry('x/v4', [0])] };
  expect(runs_by_task(experiment, () => true).map(({ runs }) => runs.map(({ label }) => label))).toEqual([['x/v1', 'x/v2']]);
});
