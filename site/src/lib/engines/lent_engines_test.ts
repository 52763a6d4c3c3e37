import { expect, test } from 'vitest';
import { engine_install, engine_obstacle, kMakes, offered_wheel } from './lent_engines.ts';

const wheel = 'muster-1.0-py3-none-manylinux_2_28_x86_64.whl';

test('GGUF files need no wheel, on a processor or a card of any make', () => {
  const commands = [null, ...kMakes].map((gpus) => engine_install('llama', gpus, 'https://pool', ''));
  expect(commands.map((command) => /GGML_(\w+)=ON/.exec(command)?.[1])).toEqual([undefined, 'CUDA', 'VULKAN', 'VULKAN']);
  for (const command of commands) expect(command).not.toContain('whl');
  for (const make of kMakes) expect(engine_obstacle('llama', 'program', make, null)).toBe('');
});

test('the transformers engine comes from the website, or is not offered', () => {
  expect(engine_install('transformers', null, 'https://pool', wheel)).toContain('"muster[transformers] @ https://pool/downloads/muster-1.0-py3-none-manylinux_2_28_$(uname -m).whl"');
  expect(engine_obstacle('transformers', 'program', 'AMD', wheel)).toBe('');
  expect(engine_obstacle('transformers', 'program', null, null)).toContain('does not offer');
  expect(engine_obstacle('transformers', 'program', 'Intel', wheel)).toContain('Intel');
  expect(engine_obstacle('native', 'docker', 'NVIDIA', null)).not.toBe('');
});

test('a file name with shell syntax is not taken for the wheel', () => {
  expect(offered_wheel([{ name: 'muster-$(date).whl' }, { name: wheel }])).toBe(wheel);
});
