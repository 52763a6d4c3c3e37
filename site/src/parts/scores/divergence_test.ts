import { expect, test } from 'vitest';
import { decades, distinct_names } from './divergence.ts';

test('the axis holds all values between powers of ten', () => {
  expect(decades([0.004, 0.22])).toEqual({ low: -3, high: 0 });
  expect(decades([0])).toEqual({ low: -6, high: -5 });
});

test.each([
  [['./q/m-Q4_K_M.gguf', './q/m-Q4_K_S.gguf'], ['Q4_K_M', 'Q4_K_S']],
  [['lab/m-GGUF:Q8_0', 'lab/m-AWQ'], ['GGUF:Q8_0', 'AWQ']],
  [['./q/m-Q8_0.gguf'], ['m-Q8_0']],
  [['a', 'b'], ['a', 'b']],
])('the labels of %s', (models, names) => {
  expect(distinct_names(models)).toEqual(names);
});
