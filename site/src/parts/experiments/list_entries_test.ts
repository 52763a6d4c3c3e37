import { expect, test } from 'vitest';
import type { Schemas } from '../../lib/api.ts';
import { comparison_path, list_entries, type ListedModel } from './list_entries.ts';

const job = (id: string, run: number, accepted_at_ms: number) => ({ job: id, run, accepted_at_ms, state: 'done', model: { name: 'm' }, tasks: ['t'], scores: [] }) as unknown as Schemas['Job'];
const model = (...results: [string, string][]): ListedModel => ({ label: '', open: [], results: results.map(([task, id]) => ({ task, text: '', job: id, run: 1 })) });

test('a run is listed by itself only if no experiment has it', () => {
  const rows = [{ model: 'm', variant: '', name: '', cells: [], runs: [{ state: 'done', job: 'a', run: 2 }] }];
  const experiment = { id: '0123456789abcdef', name: '', started_at_ms: 2, rows } as unknown as Schemas['ExperimentDetail'];
  const entries = list_entries([experiment], [job('b', 1, 4), job('a', 2, 3), job('a', 1, 1)]);
  expect(entries.map(({ title, path }) => `${title} ${path}`)).toEqual(['b /jobs/b/1', '01234567 /experiments/0123456789abcdef', 'a /jobs/a/1']);
});

test('two models are compared on runs that share a task, with the first as the baseline', () => {
  expect(comparison_path(model(['x', 'z1'], ['y', 'z2']), model(['w', 'a1'], ['y', 'a2']))).toBe('/compare?a=z2.1&b=a2.1');
});
