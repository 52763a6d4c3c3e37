<script lang="ts">
  // The start page of `muster view`: the user's checkpoints by their tasks, and the scores over training.
  import { GET } from '../lib/api.ts';
  import { listen } from '../lib/live.svelte.ts';
  import { resource } from '../lib/resource.svelte.ts';
  import { go, place, with_query } from '../lib/router.svelte.ts';
  import { series_names } from '../lib/sweep.ts';
  import Command from '../parts/controls/Command.svelte';
  import Search from '../parts/controls/Search.svelte';
  import Empty from '../parts/display/Empty.svelte';
  import Shown from '../parts/display/Shown.svelte';
  import JobRows from '../parts/jobs/JobRows.svelte';
  import CheckpointTable from '../parts/runs/CheckpointTable.svelte';
  import SweepPlot from '../parts/scores/SweepPlot.svelte';
  import { verdict_of } from '../parts/scores/verdict.ts';
  import VerdictChoice from '../parts/scores/VerdictChoice.svelte';

  const kLatestRuns = 5;
  const verdict = $derived(verdict_of(place.query));
  const table = resource((signal) => GET('/checkpoints', { params: { query: { verdict } }, signal }));
  const latest = resource((signal) => GET('/jobs', { params: { query: { limit: kLatestRuns, verdict } }, signal }));
  function reload(): void {
    table.again();
    latest.again();
  }
  listen(() => ['pool'], { job: reload, result: reload, resync: reload });

  const all_series = $derived(table.data?.series ?? []);
  const names = $derived(series_names(all_series));
  const series = $derived(all_series.find((one) => one.id === place.query.get('sweep')) ?? all_series[0]);
  // A run that has just failed, or that has no scores, must not seem lost.
  const others = $derived(latest.data?.items.filter((job) => job.unfinished !== undefined || !table.data?.rows.some((row) => row.cells.some((cell) => cell.job === job.job))) ?? []);
</script>

<svelte:head><title>Checkpoints · muster</title></svelte:head>

<div class="row">
  <h1 class="grow">Checkpoints</h1>
  {#if table.data?.has_muster_acc}<VerdictChoice changes={{ sweep: null }} />{/if}
  <Search label="Search checkpoints and tasks" />
</div>
<Shown of={table} what="The table of checkpoints" bars={8}>
  {#snippet children(data)}
    {#if data.rows.length > 0}<CheckpointTable table={data} />
    {:else if latest.data?.items.length === 0}
      <section class="card">
        <Empty says="No runs are kept yet. A run with --local appears here when it starts. For example:"><Command command="muster run --local --llm_name EleutherAI/pythia-14m --tasks tinyMMLU" /></Empty>
      </section>
    {/if}
    {#if series}
      <section class="card stack tight" aria-labelledby="steps-title">
        <div class="row apart">
          <h2 id="steps-title">Scores over training</h2>
          <select aria-label="Task of the plot" value={series.id} onchange={(event) => go(with_query({ sweep: event.currentTarget.value }), { replace: true })}>
            {#each all_series as one, i (one.id)}<option value={one.id}>{names[i]}</option>{/each}
          </select>
        </div>
        <SweepPlot {series} marked={null} has_notes={false} />
      </section>
    {/if}
    {#if others.length > 0}
      <section class="card" aria-labelledby="others-title"><h2 id="others-title">Other recent runs</h2><JobRows jobs={others} brief /></section>
    {/if}
  {/snippet}
</Shown>
