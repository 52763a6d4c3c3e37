import { expect, test } from 'vitest';
import { carrying, score_by, verdict_of } from './verdict.ts';

test.each([['', 'leading'], ['by=muster', 'leading'], ['by=main', 'lm_eval'], ['by=judge:a/b', 'judge:a/b']])('the verdict of ?%s', (query, verdict) => {
  expect(verdict_of(new URLSearchParams(query))).toBe(verdict);
});

test('muster_acc leads, and never passes for lm-eval’s metric', () => {
  const exact = { metric: 'exact_match', main: true }, own = { metric: 'muster_acc', main: false };
  expect(score_by([exact, own], 'leading')).toBe(own);
  expect(score_by([exact], 'leading')).toBe(exact);
  expect(score_by([exact, own], 'lm_eval')).toBe(exact);
  expect(score_by([{ ...own, main: true }], 'lm_eval')).toBeUndefined();
});

test('a link carries only the named parameters', () => {
  const query = new URLSearchParams({ q: 'a&b', tab: 'map' });
  expect(carrying('/run?task=t', query, ['q', 'only'])).toBe('/run?task=t&q=a%26b');
  expect(carrying('/run', query, ['only'])).toBe('/run');
});

test('muster_chrf leads before muster_acc, and macro F1 never does', () => {
  const scores = ['exact_match', 'muster_macro_f1', 'muster_acc', 'muster_chrf'].map((metric, index) => ({ metric, main: index === 0 }));
  expect([score_by(scores, 'leading'), score_by(scores.slice(0, 3), 'leading'), score_by(scores, 'lm_eval')].map((one) => one?.metric)).toEqual(['muster_chrf', 'muster_acc', 'exact_match']);
});
