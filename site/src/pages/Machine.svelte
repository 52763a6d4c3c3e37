<script lang="ts">
  // One machine: what does it do, what did it give, why is it as it is?
  import Days from '../parts/machines/Days.svelte';
  import Charges from '../parts/machines/Charges.svelte';
  import HelpedWith from '../parts/machines/HelpedWith.svelte';
  import Ident from '../parts/controls/Ident.svelte';
  import MachineActs from '../parts/machines/MachineActs.svelte';
  import MachineSentence from '../parts/machines/MachineSentence.svelte';
  import MachineUsage from '../parts/machines/MachineUsage.svelte';
  import Missing from '../parts/display/Missing.svelte';
  import Reasons from '../parts/display/Reasons.svelte';
  import Definition from '../parts/display/Definition.svelte';
  import Shape from '../parts/display/Shape.svelte';
  import Shown from '../parts/display/Shown.svelte';
  import When from '../parts/display/When.svelte';
  import { GET } from '../lib/api.ts';
  import { is_of_map, with_own_event } from '../lib/events.ts';
  import { bytes, count, counted, rate, share, short } from '../lib/format.ts';
  import { listen } from '../lib/live.svelte.ts';
  import { resource } from '../lib/resource.svelte.ts';
  import { session } from '../lib/session.svelte.ts';
  import { machine_state } from '../lib/words.ts';
  let { params }: { params: Record<string, string> } = $props();

  // svelte-ignore state_referenced_locally
  const machine = params['machine']!;
  const path = { machine };
  const detail = resource((signal) => GET('/machines/{machine}', { params: { path }, signal }));
  const days = resource((signal) => GET('/machines/{machine}/days', { params: { path, query: { days: 60 } }, signal }), { when: () => detail.data?.totals !== undefined && detail.data.state !== 'coordinating' });
  let wants_reasons = $state(false);
  const reasons = resource((signal) => GET('/machines/{machine}/reasons', { params: { path, query: { limit: 50 } }, signal }), { when: () => wants_reasons });
  const kCalm_ms = 5_000;  // So long its numbers stay as they are, at least, while it works.
  listen(() => ['pool', `machine:${machine}`], {
    pool: () => detail.data?.state === 'computing' && (detail.again(kCalm_ms), days.again(kCalm_ms)),
    machine: (event) => detail.change((data) => with_own_event(data, event)),
    resync: (event) => !is_of_map(event) && detail.again(),
  });
  const may_act = $derived(detail.data !== null && (detail.data.mine || session.is_operator));
</script>

<svelte:head><title>{short(machine)} {detail.data ? `${machine_state(detail.data.state)} · ` : ''}muster</title></svelte:head>

<Shown of={detail} what="This machine" bars={6}>
  {#snippet missing(problem)}<Missing {problem} what="machine" asked={machine} />{/snippet}
  {#snippet children(data)}
    <header class="stack tight">
      <div class="row apart">
        <h1 class="row"><Shape of={data.state} size={18} /> Machine <span class="id">{short(machine)}</span>{#if data.host}<bdi class="label">{data.host}</bdi>{/if}{#if data.label}<span class="second label" dir="auto">{data.label}</span>{/if}</h1>
        {#if may_act}<MachineActs machine={data} taken={(changed) => detail.change(() => changed)} />{/if}
      </div>
      <p class="big"><MachineSentence machine={data} />{#if data.state === 'quarantined' && data.charges.length === 0}{' '}<a href="/docs/lending#quarantine">How to leave quarantine</a>{/if}</p>
      <p class="facts second small-text">
        <Ident id={machine} what="machine" />
        {#if data.since_ms !== null}<span>{machine_state(data.state)} since <When ms={data.since_ms} how="local" /></span>{/if}
        {#if data.items_per_s}<span>{rate(data.items_per_s)} items/s</span>{/if}
        {#if data.items_day}<span>{counted(data.items_day, 'item')} in 24 hours</span>{/if}
        {#if data.stores !== 'no'}<span>{data.stores === 'yes' ? 'holding job records' : 'copying job records'}</span>{/if}
        {#if data.owner}<span>owned by <bdi>{data.owner.name}</bdi></span>{/if}
      </p>
    </header>

    {#if data.charges.length > 0}
      <section class="card">
        <h2>Outvoted answers</h2>
        <Charges charges={data.charges} />
        {#if data.state === 'quarantined'}
          <p class="prose">This machine receives no work until an operator pardons it (<code>muster pardon {short(machine)}</code>). First, run a memory test overnight and check whether another version of muster or its engine is installed. <a href="/docs/lending#quarantine">More about quarantine</a></p>
        {/if}
      </section>
    {/if}

    {#if data.state !== 'coordinating' && data.totals}
      <div class="columns">
        <section class="card stack">
          <h2>Contribution</h2>
          <p><strong class="sum">{counted(data.totals.items, 'item')}</strong>{#if data.totals.items > 0}{' '}<span class="second">{share(data.totals.items_agreed, data.totals.items)} <Definition term="agreed" text="agreed" /></span>{/if}</p>
          <MachineUsage machine={data} />
          <Shown of={days} what="The daily activity" bars={2}>{#snippet children(data)}<Days days={data.days} />{/snippet}</Shown>
        </section>
        <section class="card">
          <h2>Recent jobs</h2>
          <HelpedWith shares={data.helped_with} />
        </section>
      </div>
    {/if}

    <div class="columns">
      <section class="card">
        <h2>Details</h2>
        <dl>
          {#if data.cores}<dt>Cores</dt><dd>{data.cores}</dd>{/if}
          {#if data.cpu}<dt>Processor</dt><dd>{data.cpu}</dd>{/if}
          {#if data.memory_bytes}<dt>Memory</dt><dd>{bytes(data.memory_bytes)}</dd>{/if}
          {#if data.class}<dt><Definition term="class" text="Class" /></dt><dd>{data.class}</dd>{/if}
          {#if data.version}<dt>Version</dt><dd>{data.version}</dd>{/if}
          {#if data.role}<dt>Role</dt><dd>{data.role === 'auto' ? 'assigned automatically' : data.role}</dd>{/if}
          <dt>Agreed in a row</dt><dd>{counted(data.agreed, 'item')}</dd>
          <dt><Definition term="strikes" text="Strikes" /></dt><dd>{data.strikes}</dd>
          {#if data.refused > 0}<dt>Rejected messages</dt><dd>{count(data.refused)}</dd>{/if}
          {#if data.first_seen_ms}<dt>First seen</dt><dd><When ms={data.first_seen_ms} how="local" /></dd>{/if}
          {#if data.last_seen_ms}<dt>Last seen</dt><dd><When ms={data.last_seen_ms} /></dd>{/if}
        </dl>
      </section>
      <details class="card" bind:open={wants_reasons}>
        <summary><h2>Event log</h2></summary>
        <Shown of={reasons} what="The event log">
          {#snippet children(page)}{#if page.items.length === 0}<p class="second">No events were recorded.</p>{:else}<Reasons reasons={page.items} />{/if}{/snippet}
        </Shown>
      </details>
    </div>
  {/snippet}
</Shown>
{#if !detail.data && !detail.is_missing}<h1 class="visually-hidden">Machine {short(machine)}</h1>{/if}

<style>
  .id { font-family: var(--mono) }
  .label { font-weight: 400; font-size: var(--size-17); max-width: 20rem; overflow: hidden; text-overflow: ellipsis }
  .big { font-size: var(--size-17) }
  .facts { display: flex; flex-wrap: wrap; gap: 0.1rem 1.25rem; align-items: center }
  .sum { font-size: var(--size-24) }
  dl { display: grid; grid-template-columns: max-content minmax(0, 1fr); gap: 0.4rem 1.25rem; margin: 0; font-size: var(--size-13) }
  dt { color: var(--text-2) }
  dd { margin: 0 }
  summary { cursor: pointer }
  summary h2 { display: inline; margin: 0 }
  details[open] summary { margin-bottom: 0.75rem }
</style>
