import { expect, test, vi } from 'vitest';
import { match } from './routes.ts';

// The browser, as far as the module asks for it.
const location = new URL('http://muster/');
vi.stubGlobal('location', location);
vi.stubGlobal('history', { pushState: (_state: object, _title: string, to: URL) => (location.href = to.href) });
vi.stubGlobal('scrollY', 0);
const { go, place } = await import('./lib/router.svelte.ts');

test('a tab has an address', () => expect(match('/account/sign-in').params).toEqual({ tab: 'sign-in' }));
test('an address has what it names', () => expect(match('/models/org/a%20b').params).toEqual({ organisation: 'org', name: 'a b' }));
test.each(['/account/mail', '/operator/nowhere', '/operator/mail/audit', '/jobs/1/2/3'])('%s is no page', (path) => expect(match(path).load).toBe(match('/nowhere').load));
test('muster view has a start page of its own, and has no pages of a pool', () => {
  expect(String(match('/', true).load)).toContain('Experiments.svelte');
  expect(match('/compare', true).load).toBe(match('/compare').load);
  expect(match('/sign-in', true).load).toBe(match('/nowhere').load);
});
test('muster view has one list, and a pool keeps that of its jobs', () => {
  for (const path of ['/jobs', '/jobs/', '/checkpoints']) expect(String(match(path, true).load)).toContain('Experiments.svelte');
  expect(String(match('/jobs', false).load)).toContain('Jobs.svelte');
  expect(match('/jobs/a', true).params).toEqual({ job: 'a' });
});

test('a page keeps its address until the next one is there', () => {
  const at = () => [place.path, String(place.query)];
  go('/?q=a');
  expect(at()).toEqual(['/', 'q=a']);
  go('/jobs?state=done');
  go('/jobs?state=failed');
  expect(place.next).toBe('/jobs');
  expect(at()).toEqual(['/', 'q=a']);
  place.enter();
  expect(at()).toEqual(['/jobs', 'state=failed']);
});
