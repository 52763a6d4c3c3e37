import { expect, test } from 'vitest';
import { decades, distinct_names, label_heights } from './divergence.ts';

test('the axis holds all values between powers of ten', () => {
  expect(decades([0.004, 0.22])).toEqual({ low: -3, high: 0 });
  expect(decades([0])).toEqual({ low: -6, high: -5 });
});

test.each([
  [['./q/m-Q4_K_M.gguf', './q/m-Q4_K_S.gguf'], ['Q4_K_M', 'Q4_K_S']],
  [['lab/m-GGUF:Q8_0', 'lab/m-AWQ'], ['GGUF:Q8_0', 'AWQ']],
  [['./q (gguf_file=m-Q8_0.gguf)', './q (gguf_file=m-Q4_0.gguf)'], ['Q8_0', 'Q4_0']],
  [['./q/m-Q8_0.gguf'], ['m-Q8_0']],
  [['a', 'b'], ['a', 'b']],
])('the labels of %s', (models, names) => {
  expect(distinct_names(models)).toEqual(names);
});

test('only labels that would overlap move', () => {
  expect(label_heights([{ x: 20, y: 14 }, { x: 0, y: 10 }, { x: 200, y: 12 }], 60)).toEqual([23, 10, 12]);
});
