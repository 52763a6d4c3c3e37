import { expect, test } from 'vitest';
import * as marks from './marks.ts';

const mark = (bits: number) => String.fromCharCode(48 + bits);
const right = mark(marks.kSettled | marks.kRight), wrong = mark(marks.kSettled), disputed = mark(marks.kSettled | marks.kRight | marks.kDisagreed);

test('an item is right or wrong once it is settled, and a dispute goes before both', () => {
  expect(['0', right, wrong, disputed].map((letter) => marks.look_of(marks.bits_of(letter, 0)))).toEqual(['open', 'right', 'wrong', 'disagreed']);
});

test('a tally counts a disputed item under its verdict, too, as the filters do', () => {
  const tie_below = mark(marks.kSettled | marks.kTie | marks.kBelow);
  expect(marks.tally(right + wrong + disputed + tie_below + '0')).toEqual({ open: 1, failed: 0, right: 2, wrong: 2, disagreed: 1, below: 1, ties: 1 });
});

test('an item that is not graded is neither right nor wrong', () => {
  const flagged = marks.with_not_graded(wrong + wrong + right, [1]);
  expect(marks.tally(flagged)).toMatchObject({ right: 1, wrong: 1, open: 0 });
  expect(marks.look_of(marks.bits_of(flagged, 1))).toBe('settled');
});

test('a failed item is neither pending, wrong nor short of votes', () => {
  expect(marks.look_of(marks.bits_of('4', 0))).toBe('failed');
  expect(marks.tally('4')).toEqual({ open: 0, failed: 1, right: 0, wrong: 0, disagreed: 0, below: 0, ties: 0 });
});

test('changes are taken in, and those beyond the end are not', () => {
  expect(marks.with_changes('0000', [2, 0, 9], right + wrong + right)).toBe(wrong + '0' + right + '0');
});

test('all marks together are letters of the contract', () => expect(mark(63)).toBe('o'));
