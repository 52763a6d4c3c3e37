// The API, typed by docs/openapi.json, with every failure as a Problem: also one that is no answer at all.
import createClient from 'openapi-fetch';
import type { components, paths } from '../generated/api.d.ts';
import { kBase } from './access/base.ts';
import { link_keys_for } from './access/link_keys.ts';

export type Schemas = components['schemas'];
export type Problem = Schemas['Problem'];
// `wait_s`: before that the server does not want to be asked again.
export type Answer<T> = { data: T; problem?: undefined } | { data?: undefined; problem: Problem; wait_s: number };

const kMostWait_ms = 30_000;

let csrf: string | null = null;
let is_over = () => {};
// Of a session; `over` is called when the server knows nobody by it any more.
export function use_csrf(word: string | null, over: () => void) {
  csrf = word;
  is_over = over;
}

const client = createClient<paths>({
  baseUrl: `${kBase}/api/v1`,
  credentials: 'same-origin',
  querySerializer: { array: { style: 'form', explode: false } },  // state=running,waiting
});
client.use({
  onRequest({ request }) {
    const keys = link_keys_for(request.url);
    if (keys !== '') request.headers.set('X-Muster-Link-Keys', keys);
    if (request.method === 'GET') return request;
    // A request without a body says so, too: it is how the server tells our pages from a foreign form.
    request.headers.set('Content-Type', 'application/json');
    if (csrf !== null) request.headers.set('X-Muster-CSRF', csrf);
    return request;
  },
});
export const { GET, POST, PUT, PATCH, DELETE } = client;

function no_answer(): Problem {
  const detail = navigator.onLine ? 'The server cannot be reached. Try again in a moment.' : 'This device is offline.';
  return { type: '/docs/problems/no-answer', title: 'No response', status: 0 as 400, detail, request: '' };
}

function as_problem(error: unknown, response: Response): Problem {
  if (error !== null && typeof error === 'object' && 'title' in error) return error as Problem;
  return { type: '/docs/problems/internal', title: `Status ${response.status}`, status: response.status, detail: 'The server returned an error without details.', request: '' };
}

// Waits for an answer of GET, POST, ...; null: it was given up, by whoever holds the signal.
export async function answer<T>(asked: Promise<{ data?: T; error?: unknown; response: Response }>, signal?: AbortSignal): Promise<Answer<T> | null> {
  try {
    const { data, error, response } = await asked;
    if (response.ok) return { data: data as T };
    if (response.status === 401 && csrf !== null) is_over();
    return { problem: as_problem(error, response), wait_s: Number(response.headers.get('Retry-After')) || 0 };
  } catch {
    return signal?.aborted && signal.reason !== kTooLong ? null : { problem: no_answer(), wait_s: 0 };
  }
}

export const kTooLong = 'too long';

// A signal that is aborted when nothing came for too long.
export function patience(controller: AbortController): AbortSignal {
  const timer = setTimeout(() => controller.abort(kTooLong), kMostWait_ms);
  controller.signal.addEventListener('abort', () => clearTimeout(timer), { once: true });
  return controller.signal;
}
