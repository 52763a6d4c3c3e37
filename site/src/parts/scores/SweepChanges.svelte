<script lang="ts">
  // Leads from a sweep to the answers that changed between two of its checkpoints.
  import { count } from '../../lib/format.ts';
  import type { Series } from '../../lib/sweep.ts';
  import { by_metric_of, changed_path } from './comparison.ts';
  let { series, marked }: { series: Series; marked: number | null } = $props();

  let from = $state<number>(), to = $state<number>();
  const point_at = (step: number | null | undefined) => series.points.find((point) => point.step === step);
  // By default, the marked or last checkpoint and its predecessor.
  const later = $derived(Math.max(1, series.points.indexOf(point_at(marked) ?? series.points.at(-1)!)));
  const a = $derived(point_at(from) ?? series.points[later - 1]);
  const b = $derived(point_at(to) ?? series.points[later]);
</script>

{#snippet steps()}{#each series.points as point (point.step)}<option value={point.step}>{count(point.step)}</option>{/each}{/snippet}

{#if a && b}
  <p class="row small-text no-print">
    <label class="row">From {series.unit} <select bind:value={() => a.step, (step) => (from = step)}>{@render steps()}</select></label>
    <label class="row">to {series.unit} <select bind:value={() => b.step, (step) => (to = step)}>{@render steps()}</select></label>
    <a class="button small" href={changed_path(a, b, series.task, by_metric_of(series))}>Answers that changed</a>
  </p>
{/if}
