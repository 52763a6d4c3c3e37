import { expect, test } from 'vitest';
import { activity_words } from './activity.ts';

const idle = { tokens_per_s: 0, running_texts: 0, max_texts: 0 };

test('a job that generates shows its speed and how full its batches are', () => {
  expect(activity_words({ phase: 'computing', tokens_per_s: 25_431, running_texts: 1003, max_texts: 1024 })).toEqual(['25,431 tokens/s', 'batches 98% full (1,003 of 1,024 texts)']);
});
test('any other job shows its phase, unless it computes', () => {
  expect(activity_words({ ...idle, phase: 'building' })).toEqual(['building the requests']);
  expect(activity_words({ ...idle, phase: 'computing' })).toEqual([]);
  expect(activity_words(undefined)).toEqual([]);
});
