import { expect, test } from 'vitest';
import { axis_time, busy_path, busy_percent } from './timeline.ts';

test('a column is as high as its slot is busy', () => {
  expect(busy_path([0, 100, 25])).toBe('M0 100V100h1V0h1V75h1V100z');
});

test('the busy share is the mean of the slots', () => {
  expect([busy_percent([0, 100, 25]), busy_percent([])]).toEqual([42, 0]);
});

test('a short run does not end at 0 s', () => {
  expect([axis_time(400), axis_time(90_000)]).toEqual(['0.4 s', '1 min 30 s']);
});
