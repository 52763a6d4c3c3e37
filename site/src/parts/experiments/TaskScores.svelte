<script lang="ts">
  // The scores of an experiment with one model and variant.
  import type { Schemas } from '../../lib/api.ts';
  import { unit_of } from '../../lib/score_unit.ts';
  import { place } from '../../lib/router.svelte.ts';
  import { run_path } from '../../lib/words.ts';
  import Underscored from '../display/Underscored.svelte';
  import Interval from '../scores/Interval.svelte';
  import NotesButton from '../scores/NotesButton.svelte';
  import { carrying } from '../scores/verdict.ts';
  import { type Cell, facts_of } from './experiment_scores.ts';
  let { columns, cells }: { columns: Schemas['CheckpointColumn'][]; cells: Cell[] } = $props();
</script>

<section class="card" aria-label="Scores by task">
  <table class="table">
    <thead><tr><th scope="col">Task</th><th scope="col" class="right">Score</th><th scope="col" class="plot">95% interval, from 0 to 100%</th></tr></thead>
    <tbody>
      {#each cells as cell, index (index)}
        {@const column = columns[cell.column]!}
        {@const unit = unit_of(column, cell.value)}
        <tr>
          <th scope="row">
            <a href={carrying(`${run_path(cell.job, cell.run)}?task=${encodeURIComponent(column.task)}`, place.query, ['by'])} dir="auto" data-row><Underscored text={column.task} /></a>
            <NotesButton warns notes={cell.notes} about={column.task} />
            <span class="caption below" dir="auto">{facts_of(column).join(' · ')}{column.measures_divergence ? ' · a KL divergence needs a second model' : ''}</span>
          </th>
          <td class="right"><strong>{unit.score(cell.value)}</strong>{#if cell.interval}<span class="caption below">{unit.range(cell.interval)}</span>{/if}</td>
          <td class="plot">{#if unit.is_share && cell.interval}<div class="track"><Interval axis={{ low: 0, high: 1 }} value={cell.value} interval={cell.interval} /></div>{/if}</td>
        </tr>
      {/each}
    </tbody>
  </table>
</section>

<style>
  section { padding-block: 0.5rem }
  .table tbody :is(th, td) { vertical-align: middle }
  .table tbody th { white-space: normal; font-weight: 400 }
  .table tbody tr:last-child th { border-bottom: 0 }
  a, strong { font-size: var(--size-15) }
  a { display: inline-block; min-height: 1.5rem }
  .below { display: block }
  .table .plot { width: 45%; padding-left: 1.5rem }
  .track { background: var(--sunken); border-radius: 4px }
  @media (max-width: 639px) { .plot { display: none } }
</style>
