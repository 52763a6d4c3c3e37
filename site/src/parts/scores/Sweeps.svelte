<script lang="ts">
  // A model's scores over the checkpoints of its training run. It shows nothing for a model without a sweep.
  import { untrack } from 'svelte';
  import { GET, type Schemas } from '../../lib/api.ts';
  import { counted } from '../../lib/format.ts';
  import { listen } from '../../lib/live.svelte.ts';
  import { resource } from '../../lib/resource.svelte.ts';
  import { default_series, items_text, model_parameters, series_names } from '../../lib/sweep.ts';
  import { is_of_scorer, metric_and_shots } from '../../lib/words.ts';
  import { go, place, with_query } from '../../lib/router.svelte.ts';
  import ScorerNote from './ScorerNote.svelte';
  import SweepChanges from './SweepChanges.svelte';
  import SweepPlot from './SweepPlot.svelte';
  import SweepTable from './SweepTable.svelte';
  let { model }: { model: Schemas['ModelRef'] } = $props();

  const path = untrack(() => model_parameters(model));
  const sweeps = resource((signal) => GET('/models/{organisation}/{name}/sweeps', { params: { path, query: { verdict: 'leading' } }, signal }));
  // The checkpoints of a sweep of folders have different names, but the same text before their first digit.
  const stem = (name: string) => name.replace(/\d.*/, '');
  listen(() => ['pool'], { result: (event) => stem(event.job.model) === stem(model.name) && sweeps.soon() });

  const all = $derived(sweeps.data?.items ?? []);
  const names = $derived(series_names(all));
  const series = $derived(all.find((one) => one.id === place.query.get('sweep')) ?? default_series(all));
  const marked = $derived(series?.points.find((point) => point.job === place.query.get('job') || (model.is_directory && point.name === model.name))?.step ?? null);
  const unchecked = $derived(series?.points.filter((point) => point.votes < 2).length ?? 0);

  function scroll_if_linked(section: HTMLElement) {
    if (location.hash === '#steps') section.scrollIntoView();
  }
</script>

{#if series}
  <section class="card stack tight" id="steps" aria-labelledby="steps-title" {@attach scroll_if_linked}>
    <div class="row apart">
      <h2 id="steps-title">Scores over training</h2>
      <label class="row choice">{all.some(is_of_scorer) ? 'Task and metric' : 'Task'}
        <select value={series.id} onchange={(event) => go(with_query({ sweep: event.currentTarget.value }), { replace: true })}>
          {#each all as one, i (one.id)}<option value={one.id}>{names[i]}</option>{/each}
        </select>
      </label>
    </div>
    <p class="second small-text whole-words">
      {counted(series.points.length, 'checkpoint')} named <bdi class="mono">{series.checkpoints}</bdi>: {metric_and_shots(series)}, {items_text(series)}, {series.dtype}{series.options === '' ? '' : ` with ${series.options}`}.
      {#if series.settings_label}Settings: <bdi>{series.settings_label}</bdi>.{/if}
      {series.note}
      {#if unchecked > 0}{counted(unchecked, 'score was', 'scores were')} not fully cross-checked.{/if}
    </p>
    {#if all.some((one) => one.task === series.task && is_of_scorer(one))}<ScorerNote />{/if}
    <SweepPlot {series} {marked} />
    {#if series.higher_is_better}<SweepChanges {series} {marked} />{/if}
    <details>
      <summary class="small-text">Show as a table</summary>
      <SweepTable {series} {marked} />
    </details>
  </section>
{:else if sweeps.problem}
  <p class="second small-text">The scores over training could not be loaded. <button class="small" onclick={() => sweeps.again()}>Reload the scores</button></p>
{/if}

<style>
  section { scroll-margin-top: 1rem }
  .choice { flex-wrap: nowrap; max-width: 100%; white-space: nowrap }
  select { min-width: 0; color: var(--text) }
  summary { cursor: pointer; padding-block: 0.25rem }
</style>
