// The filter above a list of machines.
import type { Schemas } from '../../lib/api.ts';

type State = Schemas['MachineState'];

// What "All" lists. Without states, the API would omit the machines that are offline.
export const kListedStates: State[] = ['computing', 'idle', 'storing', 'paused', 'coordinating', 'quarantined', 'away'];

// A machine that only holds records waits for work too, so it counts as idle.
const kChoices: [string, State[]][] = [
  ['Computing', ['computing']], ['Idle', ['idle', 'storing']], ['Paused', ['paused']], ['Coordinating', ['coordinating']], ['Quarantined', ['quarantined']], ['Offline', ['away']],
];

export function chosen_states(query: URLSearchParams): State[] {
  const asked = (query.get('state') ?? '').split(',');
  return [...kListedStates, 'removed' as const].filter((state) => asked.includes(state));
}

// With `counts`, or null while they load, each choice shows its number. Removed machines are not counted.
export function state_choices(counts?: Schemas['MachineCounts'] | null): { value: string; text: string; count?: number | null | undefined }[] {
  const sum = (states: State[]) => counts && states.reduce((all, state) => all + (state === 'removed' ? 0 : (counts[state] ?? 0)), 0);
  return [
    { value: '', text: 'All', count: sum(kListedStates) },
    ...kChoices.map(([text, states]) => ({ value: states.join(), text, count: sum(states) })),
    { value: 'removed', text: 'Removed' },
  ];
}
