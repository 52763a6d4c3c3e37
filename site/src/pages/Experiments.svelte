<script lang="ts">
  // The first page of `muster view`: the latest experiment's results, and then the list of all. /jobs and /checkpoints have only the list.
  import { GET } from '../lib/api.ts';
  import { listen } from '../lib/live.svelte.ts';
  import { resource } from '../lib/resource.svelte.ts';
  import { go, place, with_query } from '../lib/router.svelte.ts';
  import { session } from '../lib/session.svelte.ts';
  import NeedsSignIn from '../parts/account/NeedsSignIn.svelte';
  import WhoAsks from '../parts/account/WhoAsks.svelte';
  import Command from '../parts/controls/Command.svelte';
  import Search from '../parts/controls/Search.svelte';
  import Empty from '../parts/display/Empty.svelte';
  import Shown from '../parts/display/Shown.svelte';
  import ExperimentRows from '../parts/experiments/ExperimentRows.svelte';
  import ExperimentView from '../parts/experiments/ExperimentView.svelte';
  import { comparison_path, type ListedModel } from '../parts/experiments/list_entries.ts';
  import { ListReader } from '../parts/experiments/list_reader.ts';

  const kCalm_ms = 3_000;
  const may_read = $derived(session.is_local || session.user !== null);
  const has_latest = $derived(may_read && !/^\/(jobs|checkpoints)/.test(place.path));
  const q = $derived(place.query.get('q') ?? undefined), pages = $derived(Math.max(1, Number.parseInt(place.query.get('pages') ?? '', 10) || 1));
  const first = resource((signal) => GET('/experiments', { params: { query: { limit: 1 } }, signal }), { when: () => has_latest });
  const reader = new ListReader();
  const list = resource((signal) => reader.read({ q, pages, is_local: session.is_local }, signal), { when: () => may_read });
  const latest = $derived(first.data?.items[0]?.id);

  // A model's page links to its runs in this way.
  $effect(() => {
    const model = place.query.get('model');
    if (model !== null) go(with_query({ model: null, q: model }), { replace: true });
  });

  let baseline = $state.raw<{ key: string; model: ListedModel }>();
  function tick(key: string, model: ListedModel): void {
    if (baseline && baseline.key !== key) go(comparison_path(baseline.model, model));
    else baseline = baseline ? undefined : { key, model };
  }

  function reload(calm_ms = 0): void {
    for (const one of has_latest ? [first, list] : [list]) one.again(calm_ms);
  }
  listen(() => (may_read ? ['pool'] : []), { job: ({ ended_at_ms }) => reload(ended_at_ms === null ? kCalm_ms : 0), resync: () => reload() });
</script>

<svelte:head><title>Experiments · muster</title></svelte:head>
<!-- A command that reuses all its results causes no event. -->
<svelte:window onfocus={() => may_read && reload(kCalm_ms)} />

{#if !may_read}
  {#if session.known}<NeedsSignIn title="Experiments" why="Sign in to see the results of your commands." />{:else}<WhoAsks />{/if}
{:else}
  {#if latest === undefined}<h1>Experiments</h1>
  {:else}{#key latest}<ExperimentView id={latest} is_latest has_earlier={(list.data?.entries.length ?? 0) > 1} />{/key}{/if}
  <!-- The list waits for what comes above it. -->
  {#if !has_latest || first.data !== null || first.problem}
    <section class="card stack tight" id="all" aria-label="All experiments">
      <div class="row">
        {#if latest !== undefined}<h2>All experiments</h2>{/if}
        <p class="grow second small-text" role="status">
          {#if baseline}The baseline is <bdi class="strong">{baseline.model.label}</bdi>. Tick another model to open the comparison.
          {:else if list.data?.entries.length}Tick two models to compare them. The first is the baseline.{/if}
        </p>
        <Search label="Search names, models and commands" />
      </div>
      <Shown of={list} what="The list of experiments" bars={4}>
        {#snippet children({ entries, has_more })}
          {#if entries.length > 0}<ExperimentRows {entries} ticked={baseline?.key} ontick={tick} />
          {:else if q !== undefined}<Empty says="No experiment matches “{q}”." />
          {:else}
            <Empty says={session.is_local ? 'No runs are kept yet. A run with --local appears here when it starts. For example:' : 'You have no experiment yet. Each command of this kind makes one:'}>
              <Command command="muster run {session.is_local ? '--local ' : ''}EleutherAI/pythia-14m --tasks tinyMMLU" />
            </Empty>
          {/if}
          {#if has_more}<p class="no-print"><button class="small" onclick={() => go(with_query({ pages: String(pages + 1) }), { replace: true })}>Show older ones</button></p>{/if}
        {/snippet}
      </Shown>
    </section>
  {/if}
{/if}
