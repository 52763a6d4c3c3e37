import { expect, test } from 'vitest';
import { type Answer, has_phrase, kFilters, passes, type Question } from './data.ts';

const answer = (right: boolean, has_verdict = true): Answer => ({
  right, has_verdict, text: { marked: { before: 'It is ', answer: 'Paris', after: ', surely.' }, thinking: 'The Seine', right },
});
const question = (...answers: (Answer | null)[]): Question => ({ id: 0, question: 'Capital?', whole: '', choices: [], target: 'Paris', columns: [['topic', 'Geography']], has_changed: false, answers });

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

test('a partly right answer is not wrong', () => {
  for (const partly of [question({ ...answer(false), credit_text: '83.0%' }), question({ ...answer(true), samples: { count: 3, right: 2 } })]) {
    expect([kFilters.Wrong(partly), kFilters['Partly right'](partly), kFilters.Right(partly)]).toEqual([false, true, false]);
  }
});

test('the row of a field filters by that field alone', () => {
  const other_field_wrong = question(answer(false));
  expect([passes('Wrong', other_field_wrong, 0, { wrong: [1] }), passes('Wrong', other_field_wrong, 1, { wrong: [1] })]).toEqual([false, true]);
});
