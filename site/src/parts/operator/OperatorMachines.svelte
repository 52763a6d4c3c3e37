<script lang="ts">
  import { GET, type Schemas } from '../../lib/api.ts';
  import { with_machine_event } from '../../lib/events.ts';
  import { count, kNone, rate, short } from '../../lib/format.ts';
  import { listen } from '../../lib/live.svelte.ts';
  import { resource } from '../../lib/resource.svelte.ts';
  import { machine_standing } from '../../lib/words.ts';
  import { place, with_query } from '../../lib/router.svelte.ts';
  import Definition from '../display/Definition.svelte';
  import Empty from '../display/Empty.svelte';
  import Filters from '../controls/Filters.svelte';
  import MachineActs from '../machines/MachineActs.svelte';
  import { chosen_states, kListedStates, state_choices } from '../machines/state_filter.ts';
  import Pager from '../controls/Pager.svelte';
  import Search from '../controls/Search.svelte';
  import Shown from '../display/Shown.svelte';
  import StateWord from '../machines/StateWord.svelte';
  import When from '../display/When.svelte';
  const chosen = $derived(chosen_states(place.query));
  const page = resource((signal) => GET('/machines', { params: { query: { state: chosen.length > 0 ? chosen : kListedStates, owner: place.query.get('owner') ?? undefined, q: place.query.get('q') ?? undefined, cursor: place.query.get('cursor') ?? undefined } }, signal }));
  listen(() => ['pool'], {
    machine: (event) => page.change((data) => with_machine_event(data, event)),
    resync: () => page.again(),
  });
  const taken = (changed: Schemas['MachineDetail']) => page.change((data) => with_machine_event(data, changed));
</script>

<Filters name="state" label="Filter machines" choices={state_choices()} />
<div class="row"><Search label="Search by ID, host or label" /><Search label="Owner (exact name)" name="owner" /></div>
<section class="card" aria-label="Machines">
  <Shown of={page} what="The list of machines" bars={8}>
    {#snippet children(data)}
      {#if data.items.length === 0 && chosen.length > 0}<Empty says="No machines match these filters." />
      {:else if data.items.length === 0}<Empty says="No machines match these filters."><a class="button" href={with_query({ state: 'removed' })}>Search removed machines</a></Empty>
      {:else}
        <table class="table">
          <thead>
            <tr>
              <th><Definition term="machine" text="Machine" /></th><th class="mid"><Definition term="owner" text="Owner" /></th><th><Definition term="state" text="State" /></th>
              <th class="right widest"><Definition term="speed" text="Items/s" /></th><th class="right wide"><Definition term="items_day" text="Items (24 h)" /></th><th class="right wide"><Definition term="agreed" text="Agreed" /></th>
              <th class="right mid"><Definition term="strikes" text="Strikes" /></th><th class="wide"><Definition term="heard" text="Last seen" /></th><th class="wide"><Definition term="version" text="Version" /></th>
              <th class="widest"><Definition term="class" text="Class" /></th><th><span class="visually-hidden">Actions</span></th>
            </tr>
          </thead>
          <tbody>
            {#each data.items as machine (machine.machine)}
              <tr>
                <td><a class="mono" href="/machines/{machine.machine}" data-row>{short(machine.machine)}</a>{#if machine.host}<br /><bdi class="host">{machine.host}</bdi>{/if}{#if machine.label}<br /><span class="second" dir="auto">{machine.label}</span>{/if}</td>
                <td class="mid"><span class="owner cut" dir="auto" title={machine.owner?.name}>{machine.owner?.name ?? kNone}</span></td>
                <td><StateWord of={machine.state} word={machine_standing(machine)} />{#if machine.state === 'quarantined'}<br /><span class="second reason">{machine.reason}</span>{/if}</td>
                <td class="right widest">{machine.items_per_s ? rate(machine.items_per_s) : kNone}</td><td class="right wide">{machine.items_day === undefined ? kNone : count(machine.items_day)}</td><td class="right wide">{count(machine.agreed)}</td><td class="right mid">{machine.strikes}</td>
                <td class="wide">{#if machine.last_seen_ms}<When ms={machine.last_seen_ms} />{:else}{kNone}{/if}</td><td class="wide">{machine.version}</td>
                <td class="widest"><span class="class cut" title={machine.class}>{machine.class?.replace('approximate-', '') || kNone}</span></td>
                <td><MachineActs {machine} small menu {taken} /></td>
              </tr>
            {/each}
          </tbody>
        </table>
      {/if}
    {/snippet}
  </Shown>
</section>
{#if page.data}<Pager next={page.data.next} />{/if}

<style>
  .owner { display: inline-block; max-width: 9rem; vertical-align: bottom }
  .host { overflow-wrap: anywhere }
  .class { display: inline-block; max-width: 7rem; vertical-align: bottom }
  .reason { display: block; max-width: 20rem }
  td :global(.row) { gap: 0.35rem }
  @media (max-width: 1279px) { .widest { display: none } }
  @media (max-width: 1023px) { .wide { display: none } }
  @media (max-width: 639px) { .mid { display: none } }
</style>
