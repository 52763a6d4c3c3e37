import { expect, test } from 'vitest';
import type { Schemas } from '../../lib/api.ts';
import { task_outcome } from './task_outcome.ts';

const side = (value: number) => ({ score: { metric: 'acc', value } }) as Schemas['CompareSide'];
const comparison = { a: side(0.8), b: side(0.625), task: 't', difference: { value: -0.175, low: -0.319, high: -0.072 }, trend: 'worse' as const };
const row = (task: string): Schemas['SummaryRow'] => ({
  task, metric: 'acc', is_share: true, is_at_chance: false,
  cells: [{ score: 0.8, text: '80.0' }, { score: 0.625, text: '62.5', change: { difference: -0.175, text: '-17.5', trend: 'unclear' } }],
});

test.each([
  [[row('t')], 'small shows no clear difference from base: -17.5 points.'],
  [[row('group')], 'small against base: -17.5 points (95% interval -31.9 to -7.2).'],
  [null, 'small is worse than base: -17.5 points (95% interval -31.9 to -7.2).'],
])('the comparison’s own trend counts only without a summary (%#)', (rows, sentence) => {
  expect(task_outcome(comparison, ['base', 'small'], rows)).toBe(sentence);
});

test('a difference of log-likelihoods is not given as that of the score', () => {
  expect(task_outcome({ ...comparison, by_loglikelihood: true }, ['base', 'small'], null)).toBe('small is worse than base.');
});
