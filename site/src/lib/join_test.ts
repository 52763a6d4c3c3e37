import { expect, test } from 'vitest';
import { join_method } from './join.ts';

const image = { name: 'muster-worker-image.tar.gz' }, binary = { name: 'muster-linux-x86_64.tar.gz' };

test('the preselected method is one whose download exists', () => {
  const downloads = [[binary, image], [image], [binary], []];
  expect(downloads.map((files) => join_method(null, ['docker', 'program'], files))).toEqual(['docker', 'docker', 'program', 'program']);
});

test('the user’s choice is kept unless the server has no command for it', () => {
  expect(join_method('docker', ['docker', 'program'], [binary])).toBe('docker');
  expect(join_method('docker', ['program'], [image, binary])).toBe('program');
});
