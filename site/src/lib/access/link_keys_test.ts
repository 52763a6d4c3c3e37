import { expect, test, vi } from 'vitest';
import { link_keys_for, take_link_key, with_link_keys } from './link_keys.ts';

const kA = 'a'.repeat(16), kB = 'b'.repeat(16), kOne = '1'.repeat(32), kTwo = '2'.repeat(32);

test('a key is sent only with requests about its job', () => {
  const stored = new Map<string, string>();
  vi.stubGlobal('localStorage', { getItem: (name: string) => stored.get(name) ?? null, setItem: (name: string, value: string) => stored.set(name, value) });
  expect(take_link_key({ pathname: `/jobs/${kA}/1`, hash: '#machines' })).toBe(false);
  expect(take_link_key({ pathname: `/jobs/${kA}/1`, hash: `#key=${kOne}` })).toBe(true);
  expect(with_link_keys(`/api/v1/jobs/${kB}`)).toBe(`/api/v1/jobs/${kB}`);
  expect(with_link_keys(`/api/v1/jobs/${kA}?whole=true`)).toBe(`/api/v1/jobs/${kA}?whole=true&link_keys=${kOne}`);
  take_link_key({ pathname: `/jobs/${kB}`, hash: `#key=${kTwo}` });
  expect(link_keys_for(`/api/v1/compare?a=${kA}.1&b=${kB}.1`)).toBe(`${kOne},${kTwo}`);
  expect(take_link_key({ pathname: `/jobs/${kB}/2`, hash: `#key=${kA}${kOne}` })).toBe(true);
  expect(link_keys_for(`/api/v1/jobs/${kB}`), 'a researcher’s key for another run').toBe(`${kTwo},${kA}${kOne}`);
});

test('without storage a key lasts as long as the page', () => {
  vi.stubGlobal('localStorage', undefined);
  take_link_key({ pathname: `/jobs/${kA}/1`, hash: `#key=${kTwo}` });
  expect(link_keys_for(`/api/v1/jobs/${kA}`)).toBe(kTwo);
});
