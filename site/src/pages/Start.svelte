<script lang="ts">
  // What is the pool doing now? A sentence, the map, what was just settled, what runs.
  import BoardLeaders from '../parts/lab/BoardLeaders.svelte';
  import Empty from '../parts/display/Empty.svelte';
  import Copy from '../parts/controls/Copy.svelte';
  import JobRows from '../parts/jobs/JobRows.svelte';
  import MachineCards from '../parts/machines/MachineCards.svelte';
  import MachineLegend from '../parts/machines/MachineLegend.svelte';
  import MachineMap from '../parts/machines/MachineMap.svelte';
  import Rates from '../parts/machines/Rates.svelte';
  import SettledCard from '../parts/items/SettledCard.svelte';
  import Shown from '../parts/display/Shown.svelte';
  import Shape from '../parts/display/Shape.svelte';
  import StorageNotices from '../parts/operator/StorageNotices.svelte';
  import ScoresIn from '../parts/scores/ScoresIn.svelte';
  import { kOwnBoards } from '../parts/lab/boards.ts';
  import { GET, type Schemas } from '../lib/api.ts';
  import { is_behind, lacks_machine, with_job_event, with_machine_event, with_rate } from '../lib/events.ts';
  import { count, rate } from '../lib/format.ts';
  import { listen } from '../lib/live.svelte.ts';
  import { with_machine } from '../lib/machine_map.ts';
  import { now } from '../lib/now.svelte.ts';
  import { resource } from '../lib/resource.svelte.ts';
  import { session } from '../lib/session.svelte.ts';
  import { since } from '../lib/time.ts';
  import { counted } from '../lib/format.ts';
  import { left_out_sentence, pool_sentence } from '../lib/words.ts';

  const kMostCards = 24, kMostGoing = 5, kMostDone = 3;
  const kCalm_ms = 10_000;  // So long what cards say of speed stays as it is, at least.
  const pool = resource((signal) => GET('/pool', { signal }));
  const map = resource((signal) => GET('/pool/map', { signal }));
  const going = resource((signal) => GET('/jobs', { params: { query: { state: ['running', 'waiting'], limit: kMostGoing } }, signal }));
  // They are listed by when they were accepted, and a large one ends long after that.
  const done = resource((signal) => GET('/jobs', { params: { query: { state: ['done'], limit: 20 } }, signal }));
  const ended_last = (jobs: Schemas['Job'][]) => jobs.filter((job) => job.scores.length > 0 || job.upload_scores?.length).sort((a, b) => (b.ended_at_ms ?? 0) - (a.ended_at_ms ?? 0)).slice(0, kMostDone);
  const boards = resource((signal) => GET('/boards', { params: { query: { limit: kMostDone, verdict: 'leading' } }, signal }), { when: () => session.user !== null });
  // A coordinator computes nothing: it is drawn, and not counted.
  const here = $derived(pool.data ? pool.data.machines.connected - pool.data.machines.coordinating : null);
  const away = $derived(pool.data?.machines.away ?? 0);
  const has_coordinator = $derived((pool.data?.machines.coordinating ?? 0) > 0);
  const is_small = $derived(here !== null && here > 0 && here <= kMostCards);
  const machines = resource((signal) => GET('/machines', { params: { query: { limit: 2 * kMostCards } }, signal }), { when: () => is_small });

  const told = new Set<string>();  // Runs of which it was told while the list had no room for them.
  // Machine events come many a second; the map is drawn once.
  let changes: Schemas['MachineEvent'][] = [];
  let timer: ReturnType<typeof setTimeout> | undefined;
  function drawn() {
    timer = undefined;
    const taken = changes;
    changes = [];
    map.change((data) => taken.reduce(with_machine, data));
    machines.change((page) => taken.reduce(with_machine_event, page));
  }
  $effect(() => () => clearTimeout(timer));

  listen(() => ['pool'], {
    pool: (event) => {
      pool.change((data) => ({ ...data, ...event, silence: null, rates: with_rate(data.rates, event) }));
      if (is_small) machines.again(kCalm_ms);
      if (!pool.data) return;
      pool.at_ms = Date.now();
      pool.problem = null;
    },
    machine: (event) => {
      changes.push(event);
      if (is_small && lacks_machine(machines.data, event)) machines.again();
      timer ??= setTimeout(drawn, 1000);
    },
    job: (event) => {
      if (is_behind(going.data?.items ?? [], event, kMostGoing, told)) going.again();
      else going.change((page) => with_job_event(page, event));
      if (event.state !== 'done') return;
      done.soon();  // An upload has no `result` event.
      if (session.user) boards.soon();
    },
    silence: (event) => pool.change((data) => ({ ...data, silence: event })),
    settled: (event) => pool.change((data) => ({ ...data, settled: event })),
    result: () => done.soon(),
    resync: () => {
      for (const one of [pool, map, going, done]) one.again();
      if (is_small) machines.again();
      if (session.user) boards.again();
    },
  });
  const title = $derived(here === null ? 'muster' : `${counted(here, 'machine')} · muster`);
</script>

<svelte:head><title>{title}</title></svelte:head>

<section class="opening">
  {#if pool.data}
    <h1 class:dimmed={pool.problem || pool.data.silence}>{pool_sentence(pool.data)}</h1>
    {#if pool.data.silence}
      <p><Shape of="failed" /> <strong>The pool’s server has not responded since {since(pool.data.silence.since_ms, now.ms)}.</strong> This page shows the last known state.</p>
    {/if}
  {:else}
    <h1 class="coming">{pool.problem ? 'The pool’s status is unavailable.' : 'The pool'}</h1>
  {/if}
  <p class="lead second">
    muster evaluates language models on machines that people lend. By default, two machines compute each answer and must
    agree. Scores come with confidence intervals.
  </p>
  <p class="row"><a class="button primary" href="/join">Lend a machine</a><a class="button" href="/submit">Evaluate a model</a><a class="button" href="/leaderboard">View scores</a></p>
</section>

{#if here === 0}
  <section class="card">
    <h2>{away > 0 || pool.data?.machines.removed ? 'Lend a machine' : 'Lend the first machine'}</h2>
    {#if away > 0}<p><a href="/machines?state=away">{counted(away, 'machine')}</a> {away === 1 ? 'is' : 'are'} offline.</p>{/if}
    <Empty says="Run {has_coordinator ? 'this command' : 'these two commands'} on the server’s machine to start evaluating models. Add a second machine to have answers cross-checked.">
      <div class="commands">
        {#each has_coordinator ? ['muster worker'] : ['muster coordinator', 'muster worker'] as line (line)}<span class="row"><code>{line}</code><Copy text={line} what="the command" /></span>{/each}
      </div>
    </Empty>
    <p><a class="button" href="/join">Lend another machine</a></p>
  </section>
{/if}

<div class="grid">
  <div class="stack">
    <section class={['card', !going.data && !going.problem && 'running-room']}>
      <h2>Active jobs</h2>
      <Shown of={going} what="The list of jobs" bars={2}>
        {#snippet children(page)}
          {#if page.items.length > 0}<JobRows jobs={page.items} brief />
          {:else}<p class="second">No jobs are running. <a href="/submit">Run an evaluation</a></p>{/if}
        {/snippet}
      </Shown>
      {#if pool.data && pool.data.jobs.running + pool.data.jobs.waiting > kMostGoing}
        <p class="more small-text"><a href="/jobs?state=running,waiting">All {count(pool.data.jobs.running + pool.data.jobs.waiting)} active jobs</a></p>
      {/if}
      {#if pool.data && pool.data.left_out > 0}<p class="more small-text second">{left_out_sentence(pool.data.left_out)}</p>{/if}
    </section>
    {#if session.user && boards.data?.items.length}
      <section class="card">
        <h2 class="row apart">The lab’s questions <a class="small-text all" href={kOwnBoards}>All boards</a></h2>
        <BoardLeaders boards={boards.data.items} />
      </section>
    {/if}
    {#if here !== 0}
      <section class={['card', !pool.data && !pool.problem && 'machines-room']}>
        <h2>Machines</h2>
        <Shown of={pool} what="The pool’s status" bars={4}>
          {#snippet children(data)}
            <div class="stack tight">
              {#if data.machines.quarantined > 0}
                <p class="row small-text"><Shape of="quarantined" /><a href="/machines?state=quarantined">{counted(data.machines.quarantined, 'machine')} quarantined</a><span class="second">excluded from jobs</span></p>
              {/if}
              <StorageNotices notices={data.storage.notices} />
              {#if data.storage.copies + data.storage.joining < data.storage.copies_wanted}
                <p class="row small-text"><Shape of="waiting" />Job records have {data.storage.copies} of {data.storage.copies_wanted} copies. Add another worker.</p>
              {/if}
              {#if here === 1 && !data.machines.paused}
                <p class="second small-text">Answers are not cross-checked until a second machine joins.</p>
              {/if}
              {#if is_small}
                {#if machines.data}<MachineCards machines={machines.data.items} />{:else}<div class="card-room"></div>{/if}
              {:else if map.data}<MachineMap map={map.data} />
              {:else}<div class="dimmed"><MachineMap map={{ first: 1, states: 'i'.repeat(data.machines.connected), ids: [], event: 'b0.0' }} /></div>{/if}
              <MachineLegend counts={data.machines} />
            </div>
          {/snippet}
        </Shown>
      </section>
    {/if}
  </div>
  <div class="stack">
    {#if pool.data?.settled}<SettledCard item={pool.data.settled} />{:else if !pool.data && !pool.problem}<div class="card settled-room"></div>{/if}
    {#if pool.data && pool.data.rates.items_per_s.some((value) => value > 0)}
      <section class="card">
        <h2 class="row apart">Items settled per second <span class="now">{rate(pool.data.items_per_s)}</span></h2>
        <Rates values={pool.data.rates.items_per_s} until_ms={pool.data.rates.until_ms} every_ms={pool.data.rates.every_ms} />
      </section>
    {:else if !pool.data && !pool.problem}<div class="card rates-room"></div>{/if}
    <section class="card">
      <h2>Latest scores</h2>
      <Shown of={done} what="The latest results" bars={2}>
        {#snippet children(page)}
          {@const jobs = ended_last(page.items)}
          {#if jobs.length > 0}<ScoresIn {jobs} />
          {:else if page.items.length > 0}<p class="second"><a href="/jobs?state=done">The latest runs</a> have answers, but no scores.</p>
          {:else}<p class="second">There are no {session.user ? '' : 'public '}results yet. <a href="/submit">Run an evaluation</a></p>{/if}
        {/snippet}
      </Shown>
    </section>
  </div>
</div>

<style>
  .opening { display: flex; flex-direction: column; gap: 0.75rem; padding: 1rem 0 0.5rem }
  h1 { font-size: var(--size-32); letter-spacing: -0.02em; min-height: 2.5rem }
  .coming { color: var(--text-3) }
  .lead { max-width: 62ch; font-size: var(--size-17) }
  .grid { display: grid; grid-template-columns: minmax(0, 3fr) minmax(0, 2fr); gap: 1rem; align-items: start }
  .commands { display: flex; flex-direction: column; gap: 0.25rem; background: var(--sunken); padding: 0.5rem 0.75rem; border-radius: 6px }
  .card-room { height: 5.5rem }
  /* As high as what comes, so that nothing jumps when it does. */
  .machines-room { min-height: 16rem }
  .settled-room { height: 17.5rem }
  .rates-room { height: 10.25rem }
  .running-room { min-height: 15rem }
  .all { font-weight: 400 }
  .now { font-size: var(--size-24) }
  .more { margin-top: 0.75rem }
  @media (max-width: 1023px) { .grid { grid-template-columns: minmax(0, 1fr) } }
  @media (max-width: 639px) {
    h1 { font-size: var(--size-24); min-height: 0 }
    .coming { min-height: 2.5em }
    .lead { font-size: var(--size-15) }
    .machines-room { min-height: 21.5rem }
    /* The height of the jobs varies too much here to reserve it, so the next card waits for them. */
    .running-room + section { visibility: hidden }
    .opening { padding-top: 0.25rem }
  }
</style>
