import { expect, test } from 'vitest';
import { split_at_images, with_whole_markers, without_images } from './images.ts';

const kDigest = 'a1'.repeat(32), kMarker = `<image:${kDigest}>`;

test('a text is split at its images', () => {
  expect(split_at_images(`${kMarker}${kMarker} or\n${kMarker}?`)).toEqual([{ digest: kDigest }, { digest: kDigest }, { text: ' or\n' }, { digest: kDigest }, { text: '?' }]);
  expect(without_images(`${kMarker} or ${kMarker}?`)).toBe('[image] or [image]?');
});

test('what only resembles a marker stays text', () => {
  for (const text of ['<image>', '<image:../../me>', `<image:${kDigest}0>`, `<image:${kDigest.toUpperCase()}>`, `<image\u2060:${kDigest}>`]) {
    expect(split_at_images(text)).toEqual([{ text }]);
  }
});

test('the beginning of a text never ends within a marker', () => {
  const text = `ab${kMarker}${kMarker}cd`, cut = (length: number) => with_whole_markers(text.slice(0, length), text);
  expect([2, 3, 73, 74, 75, 147].map(cut)).toEqual(['ab', ...Array<string>(3).fill(`ab${kMarker}`), `ab${kMarker}${kMarker}`, `ab${kMarker}${kMarker}c`]);
});
