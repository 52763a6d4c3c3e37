import { expect, test } from 'vitest';
import { causes_in, grade_behind, verdict_words, whole_words } from './grades.ts';

test('a verdict names its cause or its partial credit', () => {
  expect(verdict_words(true, { cause: 'right' })).toBe('Right');
  expect(verdict_words(false, { cause: 'cut_at_limit' })).toBe('Cut at the limit');
  expect(verdict_words(null, { cause: 'not_graded' })).toBe('Not graded');
  expect(verdict_words(false, { cause: 'wrong_answer' }, '25.0%')).toBe('Scored 25.0%');
  expect(verdict_words(null)).toBe('');
});

test('a scorer’s cause is not given for lm-eval’s verdict', () => {
  const grade = { cause: 'no_answer', scorer: 'number' } as const;
  expect(grade_behind('leading', grade)).toBe(grade);
  expect(grade_behind('lm_eval', grade)).toBeUndefined();
  expect(grade_behind('lm_eval', { cause: 'does_not_compile' })).toBeDefined();
});

test('only the causes that occur are listed', () => {
  expect(causes_in(undefined)).toEqual([]);
  expect(causes_in({ right: 5, wrong_answer: 0, no_answer: 2, cut_at_limit: 0, unfinished_thinking: 0, does_not_compile: 0 })).toEqual([{ value: 'no_answer', text: 'No answer found', count: 2 }]);
});

test('an excerpt begins and ends between words', () => {
  expect(whole_words({ before: '…n a variety of ', answer: 'Rio, S…', after: '.' })).toEqual({ before: '… a variety of ', answer: 'Rio, …', after: '.' });
  const without_spaces = { before: '…首都是', answer: '北京…', after: '' };
  expect(whole_words(without_spaces)).toEqual(without_spaces);
});
