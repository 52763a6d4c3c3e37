import { expect, test } from 'vitest';
import { with_base, without_base } from './base.ts';

test.each([
  ['/', '/KEY/'], ['/jobs?q=a', '/KEY/jobs?q=a'], ['/KEY/jobs', '/KEY/jobs'], ['/KEY?q=a', '/KEY?q=a'], ['/KEYS', '/KEY/KEYS'],
  ['#top', '#top'], ['https://example.org/', 'https://example.org/'], ['//example.org/', '//example.org/'], ['/\\example.org/', '/\\example.org/'],
])('%s below the base is %s', (url, expected) => {
  expect(with_base(url, '/KEY')).toBe(expected);
  expect(with_base(url, '')).toBe(url);
});

test.each([['/KEY', '/'], ['/KEY/', '/'], ['/KEY/jobs', '/jobs'], ['/KEYS', '/KEYS']])('%s without the base is %s', (path, expected) => {
  expect(without_base(path, '/KEY')).toBe(expected);
  expect(without_base(path, '')).toBe(path);
});
