<script lang="ts">
  // My machines: what did they give, why are they idle?
  import Definition from '../parts/display/Definition.svelte';
  import Empty from '../parts/display/Empty.svelte';
  import HelpedWith from '../parts/machines/HelpedWith.svelte';
  import JoinTokens from '../parts/join/JoinTokens.svelte';
  import MachineActs from '../parts/machines/MachineActs.svelte';
  import MachineDaysRow from '../parts/machines/MachineDaysRow.svelte';
  import MachineSentence from '../parts/machines/MachineSentence.svelte';
  import MachineUsage from '../parts/machines/MachineUsage.svelte';
  import NeedsSignIn from '../parts/account/NeedsSignIn.svelte';
  import Pager from '../parts/controls/Pager.svelte';
  import Shape from '../parts/display/Shape.svelte';
  import Shown from '../parts/display/Shown.svelte';
  import WhoAsks from '../parts/account/WhoAsks.svelte';
  import { GET } from '../lib/api.ts';
  import { with_machine_event } from '../lib/events.ts';
  import { counted, rate, share, short } from '../lib/format.ts';
  import { listen } from '../lib/live.svelte.ts';
  import { resource } from '../lib/resource.svelte.ts';
  import { session } from '../lib/session.svelte.ts';
  import { place } from '../lib/router.svelte.ts';

  const mine = resource((signal) => GET('/me/machines', { params: { query: { cursor: place.query.get('cursor') ?? undefined } }, signal }), { when: () => session.user !== null });
  const kProvenAt = 200;  // Items in a row, as coordinators have it.
  const kCalm_ms = 5_000;  // So long what they gave stays as it is, at least, while they work.
  listen(() => (session.user ? ['pool'] : []), {
    // These events go on for a minute after the last answer, so the last totals arrive too.
    pool: () => mine.again(kCalm_ms),
    job: ({ ended_at_ms }) => ended_at_ms !== null && mine.soon(),
    machine: (event) => {
      if (event.joined || event.state === 'removed') mine.again();
      else mine.change((data) => with_machine_event(data, event));
    },
    resync: () => mine.again(),
  });
</script>

<svelte:head><title>My machines · muster</title></svelte:head>

{#if session.known && !session.user}
  <NeedsSignIn title="My machines" why="Sign in to see your machines and their activity." />
{:else}
  <div class="row apart"><h1>My machines</h1><a class="button" href="/join">Lend a machine</a></div>
  <WhoAsks />
  <Shown of={mine} what="Your machines" bars={5}>
    {#snippet children(data)}
      {#if data.items.length === 0}
        <Empty says="You have not lent any machines yet."><a class="button primary" href="/join">Lend a machine</a></Empty>
      {:else}
        <p><strong class="sum">{counted(data.totals.items, 'item')}</strong> <span class="second">in the last {data.days} days{#if data.totals.items > 0}, {share(data.totals.items_agreed, data.totals.items)} <Definition term="agreed" text="agreed" />{/if}</span></p>
        <ul class="plain-list stack">
          {#each data.items as machine (machine.machine)}
            <li class="card stack tight">
              <div class="row apart">
                <p class="row"><Shape of={machine.state} /><a class="mono strong" href="/machines/{machine.machine}" data-row>{short(machine.machine)}</a>{#if machine.label}<span class="label cut" dir="auto" title={machine.label}>{machine.label}</span>{/if}{#if machine.agreed >= kProvenAt && machine.state !== 'quarantined'}<span class="second small-text"><Definition term="proven" text="proven" /></span>{/if}</p>
                <MachineActs {machine} small taken={(changed) => mine.change((data) => with_machine_event(data, changed))} />
              </div>
              <p>
                <MachineSentence {machine} />{#if machine.items_per_s && !machine.paused}, {rate(machine.items_per_s)} items/s{/if}
                {#if machine.state === 'quarantined'}{#if machine.strikes > 0}<a href="/machines/{machine.machine}">View outvoted answers</a>{' · '}{/if}<a href="/docs/lending#quarantine">How to leave quarantine</a>{/if}
                {#if machine.state === 'removed' && !machine.removed_by_owner}<span class="second">An operator removed it, and can pardon it.</span>{/if}
              </p>
              <MachineUsage {machine} />
              <MachineDaysRow machine={machine.machine} items_day={machine.items_day} />
            </li>
          {/each}
        </ul>
        <Pager next={data.next} />
        <section class="card"><h2>Recent jobs</h2><HelpedWith shares={data.helped_with} of_many /></section>
      {/if}
    {/snippet}
  </Shown>
  {#if session.user}<section class="card"><h2>Join tokens</h2><JoinTokens /></section>{/if}
{/if}

<style>
  .sum { font-size: var(--size-24) }
  .label { color: var(--text-2); max-width: 20rem }
</style>
