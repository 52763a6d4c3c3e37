<script lang="ts">
  // Who is in the pool and what it does: the table of `muster status`.
  import Empty from '../parts/display/Empty.svelte';
  import Filters from '../parts/controls/Filters.svelte';
  import MachineRows from '../parts/machines/MachineRows.svelte';
  import Pager from '../parts/controls/Pager.svelte';
  import Search from '../parts/controls/Search.svelte';
  import Shown from '../parts/display/Shown.svelte';
  import { chosen_states, kListedStates, state_choices } from '../parts/machines/state_filter.ts';
  import { GET, type Schemas } from '../lib/api.ts';
  import { lacks_machine, with_machine_event } from '../lib/events.ts';
  import { counted } from '../lib/format.ts';
  import { listen } from '../lib/live.svelte.ts';
  import { resource } from '../lib/resource.svelte.ts';
  import { machine_state } from '../lib/words.ts';
  import { place, with_query } from '../lib/router.svelte.ts';

  const chosen = $derived(chosen_states(place.query));
  const q = $derived(place.query.get('q') ?? undefined);
  const page = resource((signal) => GET('/machines', { params: { query: { state: chosen.length > 0 ? chosen : kListedStates, q, cursor: place.query.get('cursor') ?? undefined, limit: 100 } }, signal }));
  const pool = resource((signal) => GET('/pool', { signal }));
  const counts = $derived(pool.data?.machines);

  function is_missing(event: Schemas['MachineEvent']): boolean {
    const is_wanted = (chosen.length === 0 || chosen.includes(event.state)) && (q === undefined || event.machine.includes(q));
    return is_wanted && lacks_machine(page.data, event, !place.query.has('cursor'));
  }
  listen(() => ['pool'], {
    pool: (event) => pool.change((data) => ({ ...data, machines: event.machines })),
    machine: (event) => (is_missing(event) ? page.again() : page.change((data) => with_machine_event(data, event))),
    resync: () => (page.again(), pool.again()),
  });
  const choices = $derived(state_choices(counts ?? null));
  const states_text = $derived(chosen.filter((one) => one !== 'storing' || chosen.length === 1).map(machine_state).join(' or '));
</script>

<svelte:head><title>{counts ? counted(counts.connected, 'machine') : 'Machines'} · muster</title></svelte:head>

<div class="row apart"><h1>Machines</h1><a class="button" href="/join">Lend a machine</a></div>
<div class="row apart"><Filters name="state" {choices} label="Filter machines" /><Search label="Search by machine ID" /></div>
<section class="card" aria-label="Machines">
  <Shown of={page} what="The list of machines" bars={8}>
    {#snippet children(data)}
      {#if data.items.length === 0}
        {#if q}<Empty says="No {states_text && `${states_text} `}machines match “{q}”.">{#if chosen.length === 0}<a class="button" href={with_query({ state: 'removed' })}>Search removed machines</a>{/if}<a class="button" href="/machines">All machines</a></Empty>
        {:else if chosen.length > 0}<Empty says="No machines are {states_text}."><a class="button" href="/machines">All machines</a></Empty>
        {:else}<Empty says="No machines have joined yet."><a class="button" href="/join">Lend a machine</a></Empty>{/if}
      {:else}<MachineRows machines={data.items} />{/if}
    {/snippet}
  </Shown>
</section>
{#if page.data}<Pager next={page.data.next} />{/if}
<p class="caption">Machines are listed in the order in which they joined.</p>
