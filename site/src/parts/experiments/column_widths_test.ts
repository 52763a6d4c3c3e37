import { expect, test } from 'vitest';
import { page_starts, shared_widths } from './column_widths.ts';

test('twelve tasks fit a laptop, and a phone has pages', () => {
  expect(page_starts([...Array<number>(11).fill(80), 98], 1183)).toEqual([0]);
  expect(page_starts([80, 80, 125, 80, 400], 324)).toEqual([0, 2, 3, 4]);
});

test('columns get plots only if all have room', () => {
  expect([3, 8].map((count) => shared_widths(Array<number>(count).fill(80), 1200).is_roomy)).toEqual([true, false]);
});
