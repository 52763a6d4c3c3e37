import { expect, test } from 'vitest';
import type { Schemas } from '../../lib/api.ts';
import { listed_scores } from './listed_scores.ts';

const score = (more: Partial<Schemas['Score']> = {}): Schemas['Score'] => ({
  task: 'sums', metric: 'exact_match', filter: 'none', shots: 0, main: true, higher_is_better: true, is_proportion: true, value: 0.25, stderr: null, interval: null,
  chance: null, n: 4, documents: 4, votes: 2, votes_wanted: 2, items_below: 0, classes: [], rank: null, note: '', ...more,
});
const listed = (more: Partial<Schemas['Job']>) => listed_scores({ scores: [], ...more });

test.each<[Partial<Schemas['Job']>, string]>([
  [{ scores: [score()] }, ''],
  [{ scores: [score({ documents: 1319 })] }, '4 of 1,319 items, not ranked'],
  [{ scores: [score({ not_ranked: 'The model ran with options.' })] }, 'not ranked'],
  [{ scores: [score()], private: true }, 'private, not ranked'],
  [{ upload_scores: [score({ uploaded: true })] }, 'uploaded, not ranked'],
  [{ upload_scores: [score({ uploaded: true, reported: true })] }, 'reported, not ranked'],
  [{ reported_metrics: [{ task: 'sums', metric: 'f1', filter: 'none', value: 0.25, stderr: null, higher_is_better: null }] }, 'reported, not ranked'],
])('every score is listed with its label (%#)', (job, label) => {
  expect(listed(job)).toMatchObject([{ task: 'sums', text: '25.0%', label }]);
});

test('muster_acc precedes lm-eval’s metric', () => {
  const upload_scores = [score({ filter: 'extract', muster_acc: { metric: 'muster_acc', filter: 'number', value: 0.5 } })];
  expect(listed({ upload_scores })).toMatchObject([{ metric: 'muster_acc, number', text: '50.0%', by_lm_eval: { metric: 'exact_match, extract', text: '25.0%' } }]);
});
