import { expect, test } from 'vitest';
import { needs_tls, over_tls } from './transport.ts';

test.each([
  ['/sign-in', '', true], ['/reset', '#token=x', true], ['/jobs/0123456789abcdef', '#key=ab', true], ['/jobs/0123456789abcdef', '#machines', false], ['/', '', false], ['/registers', '', false],
])('%s%s needs TLS: %s', (path, hash, expected) => expect(needs_tls(path, hash)).toBe(expected));

test('the encrypted address has the same port', () => {
  expect(over_tls('http://pool:8080/jobs/a?x=1#key=k')).toBe('https://pool:8080/jobs/a?x=1#key=k');
  expect(over_tls('http://pool/sign-in')).toBe('https://pool:80/sign-in');
});
