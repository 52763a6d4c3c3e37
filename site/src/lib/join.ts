// The ways to run a worker that /join offers.
import type { Schemas } from './api.ts';

type Method = Schemas['JoinCommand']['kind'];

// The download that each method requires, named as by ./dev package.
export const kJoinFiles: Partial<Record<Method, string>> = {
  docker: 'muster-worker-image.tar.gz',
  program: 'muster-linux-x86_64.tar.gz',
};

// The method to select: the user's choice if it is offered, otherwise the first one whose download exists. Without
// downloads it is the binary, which a user who built muster already has.
export function join_method(picked: Method | null, offered: Method[], downloads: { name: string }[]): Method {
  if (picked !== null && offered.includes(picked)) return picked;
  return offered.find((method) => downloads.some(({ name }) => name === kJoinFiles[method])) ?? 'program';
}
