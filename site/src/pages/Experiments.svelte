<script lang="ts">
  // The first page of `muster view`: the latest experiment's results, and then the list of all.
  import { GET } from '../lib/api.ts';
  import { listen } from '../lib/live.svelte.ts';
  import { resource } from '../lib/resource.svelte.ts';
  import { place } from '../lib/router.svelte.ts';
  import { session } from '../lib/session.svelte.ts';
  import NeedsSignIn from '../parts/account/NeedsSignIn.svelte';
  import WhoAsks from '../parts/account/WhoAsks.svelte';
  import Command from '../parts/controls/Command.svelte';
  import Pager from '../parts/controls/Pager.svelte';
  import Search from '../parts/controls/Search.svelte';
  import Empty from '../parts/display/Empty.svelte';
  import Shown from '../parts/display/Shown.svelte';
  import ExperimentRows from '../parts/experiments/ExperimentRows.svelte';
  import ExperimentView from '../parts/experiments/ExperimentView.svelte';
  import JobRows from '../parts/jobs/JobRows.svelte';

  const kCalm_ms = 3_000, kLatestRuns = 10;
  const may_read = $derived(session.is_local || session.user !== null);
  const q = $derived(place.query.get('q') ?? undefined), cursor = $derived(place.query.get('cursor') ?? undefined);
  const first = resource((signal) => GET('/experiments', { params: { query: { limit: 1 } }, signal }), { when: () => may_read });
  const page = resource((signal) => GET('/experiments', { params: { query: { q, cursor } }, signal }), { when: () => may_read });
  const latest = $derived(first.data?.items[0]?.id);
  const has_none = $derived(first.data !== null && latest === undefined);
  // Runs of older releases, the submit form and the plugin are in no experiment.
  const runs = resource((signal) => GET('/jobs', { params: { query: { limit: kLatestRuns, verdict: 'leading', ...(!session.is_local && { mine: true }) } }, signal }), { when: () => has_none });
  const runs_path = session.is_local ? '/jobs' : '/jobs?state=mine';

  function reload(calm_ms = 0): void {
    for (const one of has_none ? [first, page, runs] : [first, page]) one.again(calm_ms);
  }
  listen(() => (may_read ? ['pool'] : []), { job: ({ ended_at_ms }) => reload(ended_at_ms === null ? kCalm_ms : 0), resync: () => reload() });
</script>

<svelte:head><title>Experiments · muster</title></svelte:head>
<!-- A command that reuses all its results causes no event. -->
<svelte:window onfocus={() => may_read && reload(kCalm_ms)} />

{#if !may_read}
  {#if session.known}<NeedsSignIn title="Experiments" why="Sign in to see the results of your commands." />{:else}<WhoAsks />{/if}
{:else if latest === undefined}
  <h1>Experiments</h1>
  <Shown of={first} what="The list of experiments" bars={6}>
    <section class="card">
      <Empty says={session.is_local && runs.data?.items.length === 0 ? 'No runs are kept yet. A run with --local appears here when it starts. For example:' : 'You have no experiment yet. Each command of this kind makes one:'}>
        <Command command="muster run {session.is_local ? '--local ' : ''}--llm_name EleutherAI/pythia-14m --tasks tinyMMLU" />
      </Empty>
    </section>
    {#if runs.data && runs.data.items.length > 0}
      <section class="card" aria-labelledby="runs-title"><h2 id="runs-title"><a href={runs_path}>Your latest runs</a></h2><JobRows jobs={runs.data.items} brief /></section>
    {/if}
  </Shown>
{:else}
  {#key latest}
    <ExperimentView id={latest} is_latest has_earlier={Boolean(first.data?.next)} />
  {/key}
  <section class="card stack tight" id="all" aria-labelledby="all-title">
    <div class="row">
      <h2 id="all-title" class="grow">All experiments</h2>
      {#if !session.is_local}<a class="button" href="/checkpoints">Table of checkpoints</a>{/if}
      <Search label="Search names, models and commands" />
    </div>
    <Shown of={page} what="The list of experiments" bars={4}>
      {#snippet children(data)}
        {#if data.items.length > 0}<ExperimentRows experiments={data.items} />
        {:else}<Empty says={q === undefined ? 'There are no further experiments.' : `No experiment matches “${q}”.`} />{/if}
      {/snippet}
    </Shown>
  </section>
  {#if page.data}<Pager next={page.data.next} />{/if}
  <p class="caption">Some runs, such as those of {session.is_local ? 'older releases' : 'the submit form'}, are in no experiment. <a href={runs_path}>All your runs</a></p>
{/if}
