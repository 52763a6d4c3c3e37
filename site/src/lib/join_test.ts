import { expect, test } from 'vitest';
import hours from '../../../tests/data/lending_hours.json';
import { join_line, join_method, limit_problem, offered_processors, type JoinChoices, type Limits } from './join.ts';

const image = { name: 'muster-worker-image.tar.gz' }, binary = { name: 'muster-linux-x86_64.tar.gz' }, arm = { name: 'muster-linux-aarch64.tar.gz' };
const program = 'MUSTER_TOKEN=T muster worker --ip pool --port 7';
const docker = 'docker run -d -e MUSTER_TOKEN=T $(docker run --rm IMAGE && echo --gpus=all) IMAGE worker --ip pool';
const choose = (limits: Partial<Limits> = {}, more: Partial<JoinChoices> = {}): JoinChoices => ({ limits: { threads: '', memory: '', disk: '', hours: '', ...limits }, service: false, engine: 'native', gpus: false, make: 'NVIDIA', ...more });

test('the preselected method is one whose download exists', () => {
  const downloads = [[binary, image], [image], [binary], [arm, image], []];
  expect(downloads.map((files) => join_method(null, ['docker', 'program'], files))).toEqual(['program', 'docker', 'program', 'program', 'program']);
  expect(offered_processors([image, arm, binary])).toEqual(['x86-64', 'aarch64']);
});

test('the user’s choice is kept unless the server has no command for it', () => {
  expect(join_method('docker', ['docker', 'program'], [binary])).toBe('docker');
  expect(join_method('docker', ['program'], [image, binary])).toBe('program');
});

test('one line downloads and joins if the website offers an archive', () => {
  const limits = { threads: ' 2', memory: '8', disk: '50', hours: 'Mon-Fri 18:00-08:00, Sat-Sun' };
  expect(join_line('program', program, choose(limits, { service: true }), 'https://pool', 'UTC')).toBe(
    'curl -fsSL https://pool/join.sh | MUSTER_TOKEN=T sh -s -- --from https://pool --service --ip pool --port 7 --device cpu --threads 2 --memory 8GB --disk 50GB --hours "Mon-Fri 18:00-08:00, Sat-Sun"');
  expect(join_line('program', program, choose(), 'http://[::1]:8', 'UTC')).toContain(`--from 'http://[::1]:8' --ip`);
  expect(join_line('program', program, choose(), null, 'UTC')).toBe(`${program} --device cpu`);
  expect(join_line('program', program, choose({}, { service: true }), null, 'UTC')).toBe('MUSTER_TOKEN=T muster service install worker -- --ip pool --port 7 --device cpu');
});

test('the Docker command needs no particular shell', () => {
  expect(join_line('docker', docker, choose(), null, 'UTC')).toBe('docker run -d -e MUSTER_TOKEN=T IMAGE worker --ip pool --device cpu');
  expect(join_line('docker', docker, choose({ hours: '18-8' }, { gpus: true }), null, 'Europe/Oslo')).toBe(
    'docker run -d -e MUSTER_TOKEN=T --gpus=all -e TZ=Europe/Oslo IMAGE worker --ip pool --hours 18-8');
});

test.each(['native', 'llama', 'transformers'] as const)('an unticked GPU box withholds the GPU from the %s engine', (engine) => {
  for (const line of [join_line('program', program, choose({}, { engine }), 'https://pool', 'UTC'), join_line('docker', docker, choose({}, { engine }), null, 'UTC')]) {
    expect(line).toMatch(/ --device cpu$/);
    expect(line).not.toMatch(/--gpus|\/dev\/dri/);
  }
});

test('an AMD or Intel card reaches the container with the llama engine', () => {
  expect(join_line('docker', docker.replaceAll('IMAGE', 'muster-worker:1'), choose({}, { engine: 'llama', gpus: true, make: 'Intel' }), null, 'UTC')).toBe(
    'docker run -d -e MUSTER_TOKEN=T --device /dev/dri --group-add "$(stat -c %g /dev/dri/renderD128)" muster-worker-llama:1 worker --ip pool');
});

test('an NVIDIA card reaches Vulkan in the container with the llama engine', () => {
  expect(join_line('docker', docker, choose({}, { engine: 'llama', gpus: true }), null, 'UTC')).toContain(' --runtime=nvidia --gpus=all ');
});

test('each command runs a worker that has the chosen engine', () => {
  const gpus = choose({}, { engine: 'transformers', gpus: true }), path = 'PATH="$PATH:$HOME/.local/share/muster/transformers/bin"';
  expect(join_line('program', program, gpus, null, 'UTC')).toBe(`${path} ${program}`);
  expect(join_line('program', program, gpus, 'https://pool', 'UTC')).toContain(`| ${path} MUSTER_TOKEN=T sh -s`);
  expect(join_line('docker', docker.replaceAll('IMAGE', 'muster-worker:1'), gpus, null, 'UTC')).toBe(
    'docker run -d -e MUSTER_TOKEN=T --gpus=all muster-worker-transformers:1 worker --ip pool');
});

test.each<[keyof Limits, string]>([['threads', '0'], ['threads', '2; date'], ['memory', '0.2'], ['disk', '0'], ['disk', '5 GB'], ['hours', '$(date)'], ['hours', '25-3'], ['hours', '18-8,']])(
  'the %s limit %s is refused and stays out of the command', (name, text) => {
    expect(limit_problem(name, text)).not.toBe('');
    expect(join_line('program', program, choose({ [name]: text }), null, 'UTC')).toBe(`${program} --device cpu`);
  });

test('the page takes the hours that a worker takes', () => {
  expect([...hours.valid, ...hours.invalid].filter((text) => limit_problem('hours', text) === '')).toEqual(hours.valid);
});
