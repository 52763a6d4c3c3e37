import { expect, test } from 'vitest';
import { kOwnUnit, kPercent, score_text, unit_of } from './score_unit.ts';

test.each([
  [{ metric: 'muster_chrf' }, 0.539, '53.9%'], [{ metric: 'muster_valid_json' }, 0.9, '90.0%'],
  [{ metric: 'acc_norm' }, 0.35, '35.0%'], [{ metric: 'muster_acc,contains' }, 1, '100.0%'], [{ metric: 'pass@4' }, 0, '0.0%'],
  [{ metric: 'judged', is_proportion: true }, 0.5, '50.0%'], [{ metric: 'acc' }, 1 / 16, '6.2%'], [{ metric: 'acc' }, null, '–'],
  [{ metric: 'bleu' }, 0.35, '0.35'], [{ metric: 'f1' }, 71.25, '71.25'], [{ metric: 'accent' }, 0.5, '0.5'],
  [{ metric: 'errors', is_proportion: true, higher_is_better: false }, 0.25, '0.25'],
  [{ metric: 'word_perplexity' }, 669.71234, '669.7'], [{ metric: 'word_perplexity' }, 53_412_345_678, '5.341e+10'],
])('%o writes %s as %s', (measure, value, text) => {
  expect(score_text(measure, value)).toBe(text);
});

test('scores that are shown together have one unit', () => {
  expect(unit_of({ metric: 'f1' }, 0.5, 12)).toBe(kOwnUnit);
});

test('a change has a sign unless it rounds to 0', () => {
  expect([-0.175, 0.02, -0.0001].map(kPercent.change)).toEqual(['-17.5', '+2.0', '0.0']);
});
