// The host names of machines, for pages whose data has only ids. The API gives them only to operators.
import { GET, answer } from '../../lib/api.ts';
import { session } from '../../lib/session.svelte.ts';

const kMaxAge_ms = 30_000, kMaxMachines = 200;
let hosts = $state.raw<Record<string, string | undefined>>({});
let asked_at_ms = 0;

export function host_of(machine: string): string | undefined {
  return session.is_operator ? hosts[machine] : undefined;
}

// All components of a page share one request.
export async function load_hosts(): Promise<void> {
  if (!session.is_operator || session.lacks('machines') || Date.now() - asked_at_ms < kMaxAge_ms) return;
  asked_at_ms = Date.now();
  const got = await answer(GET('/machines', { params: { query: { state: ['computing', 'storing', 'idle', 'coordinating', 'quarantined', 'away', 'removed'], limit: kMaxMachines } } }));
  if (got?.data) hosts = Object.fromEntries(got.data.items.map((one) => [one.machine, one.host]));
}
