import { expect, test } from 'vitest';
import { type Answer, has_phrase, kFilters, type Question } from './data.ts';

const answer = (right: boolean, has_verdict = true): Answer => ({
  right, has_verdict, text: { marked: { before: 'It is ', answer: 'Paris', after: ', surely.' }, thinking: 'The Seine', right },
});
const question = (...answers: (Answer | null)[]): Question => ({ id: 0, question: 'Capital?', choices: [], target: 'Paris', columns: [['topic', 'Geography']], has_changed: false, answers });

test('a search covers the whole answer, the thinking and the columns', () => {
  for (const phrase of ['is paris, sure', ' seine ', 'geo', 'CAPITAL?']) expect(has_phrase(question(null, answer(true)), phrase), phrase).toBe(true);
  expect(has_phrase(question(answer(true)), '.*')).toBe(false);
});

test('an answer without a verdict is neither wrong nor right', () => {
  const kinds = (one: Question) => [kFilters.Wrong(one), kFilters.Right(one)];
  expect(kinds(question(answer(false, false)))).toEqual([false, false]);
  expect(kinds(question(answer(true), answer(false)))).toEqual([true, false]);
  expect(kinds(question(answer(true), null))).toEqual([false, true]);
});
