import { expect, test } from 'vitest';
import { type Series, default_series, score_scale, series_names, step_scale } from './sweep.ts';

const series = (more: Partial<Series>, values: number[] = []): Series => ({
  id: '0', checkpoints: 'step*', unit: 'step', dtype: 'float32', options: '', note: '', task: 't', metric: 'acc', filter: 'none', shots: 0, n: 100, documents: 100, higher_is_better: true, chance: null,
  points: values.map((value, step) => ({ step, name: '', job: '', run: 1, value, stderr: null, interval: null, votes: 2, votes_wanted: 2 })), ...more });

test('evenly spaced steps get a linear axis with whole ticks', () => {
  const scale = step_scale([1000, 2000, 3000], 4);
  expect([scale.is_log, scale.at(2000), scale.ticks.map((tick) => tick.text)]).toEqual([false, 0.5, ['1k', '2k', '3k']]);
  expect(step_scale([0, 1], 8).ticks.map((tick) => tick.value)).toEqual([0, 1]);
});

test('steps that double get a logarithmic axis that has a place for 0', () => {
  const scale = step_scale([0, 1, 8, 64, 512, 143_000], 8);
  expect(scale.ticks.map((tick) => tick.text)).toEqual(['1', '10', '100', '1k', '10k', '100k']);
  expect(scale.at(0)).toBeGreaterThan(0);
  expect(scale.at(1)).toBeGreaterThan(scale.at(0));
});

test('only a perplexity over a wide range gets a logarithmic axis', () => {
  expect(score_scale(series({ higher_is_better: false }, [3e6, 40])).is_log).toBe(true);
  expect(score_scale(series({ higher_is_better: false }, [60, 40])).is_log).toBe(false);
  expect(score_scale(series({}, [0.001, 0.4])).is_log).toBe(false);
});

test('series of one task are named by what differs', () => {
  expect(series_names([series({}), series({ n: 25 }), series({ n: 25 }), series({ task: 'u' })]))
    .toEqual(['t, all 100 items', 't, first 25 of 100 items', 't, first 25 of 100 items (2)', 'u']);
});

test('a sweep opens on muster_acc only if its first task has it', () => {
  const main = series({}), scorer = series({ metric: 'muster_acc' }), other = series({ task: 'u', metric: 'muster_acc' });
  expect([default_series([main, other, scorer]), default_series([main, other]), default_series([])]).toEqual([scorer, main, undefined]);
});
