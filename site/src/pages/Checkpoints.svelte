<script lang="ts">
  // The user's checkpoints by their tasks, and the scores over training.
  import { GET } from '../lib/api.ts';
  import { listen } from '../lib/live.svelte.ts';
  import { resource } from '../lib/resource.svelte.ts';
  import { place } from '../lib/router.svelte.ts';
  import { session } from '../lib/session.svelte.ts';
  import NeedsSignIn from '../parts/account/NeedsSignIn.svelte';
  import WhoAsks from '../parts/account/WhoAsks.svelte';
  import Search from '../parts/controls/Search.svelte';
  import Empty from '../parts/display/Empty.svelte';
  import Shown from '../parts/display/Shown.svelte';
  import { checkpoint_grid, matching_scores } from '../parts/experiments/score_grid.ts';
  import ScoreGrid from '../parts/experiments/ScoreGrid.svelte';
  import TrainingPlot from '../parts/experiments/TrainingPlot.svelte';
  import { verdict_of } from '../parts/scores/verdict.ts';
  import VerdictChoice from '../parts/scores/VerdictChoice.svelte';

  const may_read = $derived(session.is_local || session.user !== null);
  const verdict = $derived(verdict_of(place.query)), phrase = $derived(place.query.get('q') ?? '');
  const table = resource((signal) => GET('/checkpoints', { params: { query: { verdict } }, signal }), { when: () => may_read });
  listen(() => (may_read ? ['pool'] : []), { job: ({ state }) => state === 'done' && table.soon(), resync: () => table.again() });

  const trainings = $derived(table.data?.trainings.filter(({ name, source, series }) => [name, source, series.task].some((text) => text.toLowerCase().includes(phrase.toLowerCase()))) ?? []);
  const runs_path = session.is_local ? '/jobs' : '/jobs?state=mine';
</script>

<svelte:head><title>Checkpoints · muster</title></svelte:head>

{#if session.known && !may_read}
  <NeedsSignIn title="Checkpoints" why="Sign in to see the scores of your checkpoints." />
{:else}
  <div class="row">
    <h1 class="grow">Checkpoints</h1>
    {#if table.data?.has_muster_acc}<VerdictChoice changes={{ sweep: null, setting: null }} />{/if}
    <Search label="Search checkpoints and tasks" />
  </div>
  <WhoAsks />
  <Shown of={table} what="The table of checkpoints" bars={8}>
    {#snippet children(data)}
      {@const grid = checkpoint_grid(matching_scores(data, phrase), place.query.get('setting')?.split(',') ?? [])}
      {#if grid.rows.length > 0}<ScoreGrid {grid} />
      {:else}<section class="card"><Empty says={data.rows.length > 0 ? `No score matches “${phrase}”.` : 'None of your runs has a score yet.'}><a class="button" href={runs_path}>All your runs</a></Empty></section>{/if}
      {#if trainings.length > 0}<TrainingPlot {trainings} />{/if}
      {#if !data.is_complete}<p class="caption">The table lacks older runs or further tasks. <a href={runs_path}>All your runs</a></p>{/if}
    {/snippet}
  </Shown>
{/if}
