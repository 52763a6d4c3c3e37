import { expect, test } from 'vitest';
import { run_label } from '../parts/scores/comparison.ts';
import type { Schemas } from './api.ts';
import { checkpoint_label, with_options } from './model_options.ts';

const hub: Schemas['ModelRef'] = { name: 'org/m', commit: 'a'.repeat(40), dtype: 'float32', parameters: 1, is_directory: false };
const folder = { ...hub, name: 'q', label: './q', is_directory: true };

test.each([
  [hub, 'org/m', ''],
  [{ ...hub, revision: 'main' }, 'org/m', ''],
  [{ ...hub, revision: 'step1000' }, 'org/m@step1000', ''],
  [{ ...hub, options: 'peft=org/lora' }, 'org/m', ' with peft=org/lora'],
  [{ ...hub, revision: 'v2', options: 'gguf_file=m-Q8_0.gguf' }, 'org/m:m-Q8_0.gguf@v2', ''],
  [{ ...folder, options: 'gguf_file=m-Q4_K_M.gguf,max_length=64' }, './q/m-Q4_K_M.gguf', ' with max_length=64'],
  [{ ...folder, options: 'subfolder=s,gguf_file="a,b.gguf",max_length=64' }, './q/a,b.gguf', ' with subfolder=s,max_length=64'],
])('the name of %j tells it from the other checkpoints of its sweep', (model, label, options) => {
  expect(checkpoint_label(model)).toBe(label);
  expect(with_options('', model)).toBe(options);
  expect(run_label({ model })).toBe(label + options);
  expect(run_label({ name: 'first', model })).toBe('first');
});
