<script lang="ts">
  // A link from a finished job to the plot of its sweep, if it belongs to one.
  import { untrack } from 'svelte';
  import { GET, type Schemas } from '../../lib/api.ts';
  import { count, counted } from '../../lib/format.ts';
  import { resource } from '../../lib/resource.svelte.ts';
  import { default_series, model_parameters } from '../../lib/sweep.ts';
  import { model_path } from '../../lib/words.ts';
  import { by_metric_of, changed_path } from './comparison.ts';
  let { job, model }: { job: string; model: Schemas['ModelRef'] } = $props();

  const params = untrack(() => ({ path: model_parameters(model), query: { job, verdict: 'leading' } }));
  const may_have_step = $derived(/\d/.test(model.revision ?? (model.is_directory ? model.name : '')));
  const sweeps = resource((signal) => GET('/models/{organisation}/{name}/sweeps', { params, signal }), { when: () => may_have_step });
  const series = $derived(default_series(sweeps.data?.items ?? []));
  const index = $derived(series?.points.findIndex((point) => point.job === job) ?? -1);
</script>

{#if series}
  <p class="small-text">This job is part of a sweep of {counted(series.points.length, 'checkpoint')}. <a href="{model_path(model, true)}?sweep={series.id}&job={job}#steps">See the scores over training</a>{#if index > 0 && series.higher_is_better}{@const earlier = series.points[index - 1]!}, or <a href={changed_path(earlier, series.points[index]!, series.task, by_metric_of(series))}>the answers that changed since {series.unit} {count(earlier.step)}</a>{/if}.</p>
{/if}
