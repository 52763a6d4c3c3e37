<script lang="ts">
  // Trainings in one plot for each task and setting. There is at least one.
  import { go, place, with_query } from '../../lib/router.svelte.ts';
  import { default_series, items_text, kMaxCurves, series_names } from '../../lib/sweep.ts';
  import { is_of_scorer, metric_and_shots } from '../../lib/words.ts';
  import SweepPlot from '../scores/SweepPlot.svelte';
  import { type Training, training_names } from './trainings.ts';
  let { trainings }: { trainings: Training[] } = $props();

  const plots = $derived(trainings.filter((one, i) => trainings.findIndex(({ plot }) => plot === one.plot) === i));
  // The legend names the checkpoints.
  const plot_names = $derived(series_names(plots.map(({ series }) => ({ ...series, checkpoints: '', dtype: '', options: '' }))));
  const chosen = $derived(plots.find(({ plot }) => plot === place.query.get('sweep')) ?? plots.find(({ series }) => series === default_series(plots.map((one) => one.series)))!);
  const sharing = $derived(trainings.filter(({ plot }) => plot === chosen.plot));
  const curves = $derived(training_names(sharing).map((name, i) => ({ name, points: sharing[i]!.series.points })).slice(0, kMaxCurves));
  const series = $derived(chosen.series);
</script>

<section class="card stack tight" aria-labelledby="steps-title">
  <div class="row apart">
    <h2 id="steps-title">{#if plots.length === 1}<bdi>{series.task}</bdi>{:else}Scores{/if} over training</h2>
    {#if plots.length > 1}
      <select aria-label={plots.some((one) => is_of_scorer(one.series)) ? 'Task and metric of the plot' : 'Task of the plot'} value={chosen.plot} onchange={(event) => go(with_query({ sweep: event.currentTarget.value }), { replace: true })}>
        {#each plots as { plot }, i (plot)}<option value={plot}>{plot_names[i]}</option>{/each}
      </select>
    {/if}
  </div>
  <p class="second small-text" dir="auto">{metric_and_shots(series)}, {items_text(series)}{series.settings_label ? `, ${series.settings_label}` : ''}</p>
  <SweepPlot {series} {curves} marked={null} has_notes={false} />
  {#if sharing.length > curves.length}<p class="caption">These are {curves.length} of {sharing.length} trainings. The page of each has its own curve.</p>{/if}
</section>
