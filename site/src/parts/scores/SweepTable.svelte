<script lang="ts">
  // The points of SweepPlot as a table, each with a link to its run.
  import { count, kNone, score } from '../../lib/format.ts';
  import { type Series, series_unit } from '../../lib/sweep.ts';
  import { capital, run_path } from '../../lib/words.ts';
  import NotesButton from './NotesButton.svelte';
  let { series, marked }: { series: Series; marked: number | null } = $props();

  const unit = $derived(series_unit(series));
</script>

<table class="table">
  <caption class="visually-hidden">{series.task} by {series.unit}</caption>
  <thead>
    <tr><th class="right">{capital(series.unit)}</th><th class="wide">Checkpoint</th><th class="right">Score</th><th class="right">95% interval</th><th class="right wide">Value</th><th class="right wide">Stderr</th><th class="right">Votes</th></tr>
  </thead>
  <tbody>
    {#each series.points as point (point.step)}
      <tr class={[point.step === marked && 'chosen']}>
        <td class="right"><a href={run_path(point.job, point.run)}>{count(point.step)}</a></td>
        <td class="wide"><bdi>{point.name}</bdi></td>
        <td class="right strong"><NotesButton notes={point.notes} about={point.name} /> {unit.score(point.value)}</td>
        <td class="right interval">{point.interval ? unit.range(point.interval) : kNone}</td>
        <td class="right wide">{score(point.value)}</td>
        <td class="right wide">{point.stderr === null ? 'N/A' : score(point.stderr)}</td>
        <td class="right">{point.votes} of {point.votes_wanted}</td>
      </tr>
    {/each}
  </tbody>
</table>

<style>
  table { max-width: 48rem }
  @media (max-width: 639px) { .wide { display: none } .table .interval { white-space: normal } }
</style>
