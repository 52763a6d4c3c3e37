<script lang="ts">
  // A score or a KL divergence, which opens its run. `axis` is set where there is room for a plot and the run's name.
  import { range, score } from '../../lib/format.ts';
  import { place } from '../../lib/router.svelte.ts';
  import type { Axis } from '../../lib/scale.ts';
  import { run_path } from '../../lib/words.ts';
  import { nats } from '../scores/divergence.ts';
  import Interval from '../scores/Interval.svelte';
  import NotesButton from '../scores/NotesButton.svelte';
  import { carrying } from '../scores/verdict.ts';
  import { is_baseline, type Measured } from './divergences.svelte.ts';
  import type { Cell, GridColumn } from './score_grid.ts';
  interface Props { cell: Cell; column: GridColumn; label: string; axis: Axis | null; measured: Measured | null; is_selected: boolean; toggle: () => void }
  let { cell, column, label, axis, measured, is_selected, toggle }: Props = $props();

  const figure = $derived.by(() => {
    if (!column.measures_divergence) return column.is_scored ? score(cell.value) : 'Answers';
    if (measured?.divergence) return (measured.divergence.is_lower_bound ? '≥' : '') + nats(measured.divergence.value);
    if (cell.baseline === undefined || measured !== null) return 'N/A';
    return is_baseline(cell) ? 'baseline' : '…';
  });
  const notes = $derived([
    ...(column.measures_divergence && cell.baseline === undefined ? ['No experiment compares this run with another. Select a baseline’s score and then this one.'] : []),
    ...(measured?.notes ?? []), ...cell.notes,
  ]);
</script>

<div class="figure">
  <input class="no-print" type="checkbox" aria-label="Compare {cell.name ?? label} on {column.task}" checked={is_selected} onchange={toggle} />
  <a href={carrying(`${run_path(cell.job, cell.run)}?task=${encodeURIComponent(column.task)}`, place.query, ['by'])} title={cell.name} data-row>
    <span class:strong={/\d/.test(figure)}>{figure}</span>
    {#if axis && cell.name !== undefined}<bdi>{cell.name}</bdi>{/if}
  </a>
</div>
{#if column.measures_divergence}
  {#if cell.baseline && !is_baseline(cell)}<span class="caption cut below" title={cell.baseline.label}>from <bdi>{cell.baseline.label.split('/').at(-1)}</bdi></span>{/if}
{:else if cell.interval}
  <div class="below" class:plotted={axis}>
    <span class="caption cut" title="95% interval">{range(cell.interval.low, cell.interval.high)}</span>
    {#if axis}<Interval {axis} value={cell.value} interval={cell.interval} height={16} />{/if}
  </div>
{/if}
{#if notes.length > 0}<div class="notes"><NotesButton warns {notes} about="{label} on {column.task}" /></div>{/if}

<style>
  .figure { display: flex; align-items: center; gap: 0.375rem }
  input { width: 0.875rem; height: 0.875rem }
  a { min-height: 1.5rem; line-height: 1.5rem; min-width: 1.75rem; overflow: hidden; text-overflow: ellipsis; white-space: nowrap }
  a:not(:hover) { text-decoration: none }
  .below, .below > span { display: block }
  .notes { padding-block: 0.25rem }
  .plotted { display: grid; grid-template-columns: 6rem minmax(0, 16rem); align-items: center; gap: 0.25rem; padding-right: 1.25rem }
</style>
