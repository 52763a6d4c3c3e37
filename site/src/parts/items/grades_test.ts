import { expect, test } from 'vitest';
import { causes_in, disagreement, grade_sentence } from './grades.ts';

test.each([
  [{ cause: 'right', scorer: 'number', reason: 'the marked answer' }, 'muster_acc counts it as correct: the marked answer.'],
  [{ cause: 'cut_at_limit', scorer: 'math' }, 'muster_acc counts it as wrong: cut at the limit.'],
  [{ cause: 'does_not_compile', reason: 'line 1' }, 'Cause: does not compile (line 1).'],
  [{ cause: 'right' }, ''],
] as const)('the sentence on %j', (grade, text) => {
  expect(grade_sentence(grade)).toBe(text);
});

test('only two verdicts that differ are explained', () => {
  expect(disagreement({ cause: 'right', scorer: 'number' }, false)).toMatch(/answer format/);
  expect(disagreement({ cause: 'no_answer', scorer: 'number' }, true)).toMatch(/final answer/);
  for (const right of [true, null]) expect(disagreement({ cause: 'right', scorer: 'number' }, right)).toBe('');
  expect(disagreement({ cause: 'right' }, false)).toBe('');
});

test('only the causes that occur are listed', () => {
  expect(causes_in(undefined)).toEqual([]);
  expect(causes_in({ right: 5, wrong_answer: 0, no_answer: 2, cut_at_limit: 0, unfinished_thinking: 0, does_not_compile: 0 })).toEqual([{ value: 'no_answer', text: 'No answer found', count: 2 }]);
});
