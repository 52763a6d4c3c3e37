import { expect, test } from 'vitest';
import type { Schemas } from '../../lib/api.ts';
import { pair_names } from './comparison.ts';

const side = (name: string) => ({ model: { name } }) as Schemas['CompareSide'];

test.each([['org/x', 'org/y', ['x', 'y']], ['a/x', 'b/x', ['a/x', 'b/x']], ['a/x', 'a/x', ['x (baseline)', 'x']]])('%s and %s get names that differ', (a, b, names) => {
  expect(pair_names(side(a), side(b))).toEqual(names);
});
