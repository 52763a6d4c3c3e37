<script lang="ts">
  // Checkpoints and their variants by tasks. A score opens its run, and two selected scores lead to the answers that changed.
  import type { Schemas } from '../../lib/api.ts';
  import { count, range, score } from '../../lib/format.ts';
  import { checkpoint_label, further_options, with_options } from '../../lib/model_options.ts';
  import { place } from '../../lib/router.svelte.ts';
  import { axis_of } from '../../lib/scale.ts';
  import { run_path } from '../../lib/words.ts';
  import { changed_path } from '../scores/comparison.ts';
  import Interval from '../scores/Interval.svelte';
  import ModelLink from '../scores/ModelLink.svelte';
  import NotesButton from '../scores/NotesButton.svelte';
  import { carrying } from '../scores/verdict.ts';
  import { checkpoint_grid, type GridRow, matching_rows, rankable_tasks, row_label } from './checkpoint_grid.ts';
  import RankingCard from './RankingCard.svelte';
  let { table }: { table: Schemas['CheckpointTable'] } = $props();

  interface Selected { job: string; run: number; task: string }
  const kRowsPerStep = 30;
  let limit = $state(kRowsPerStep), selected = $state.raw<Selected[]>([]);

  const grid = $derived(checkpoint_grid(table));
  const matching = $derived(matching_rows(grid.rows, place.query.get('q') ?? ''));
  const rankable = $derived(rankable_tasks(grid.tasks, matching));
  const rows = $derived(matching.slice(0, limit));
  const columns = $derived(grid.tasks.flatMap((column) => {
    const cells = rows.flatMap((row) => row.cells.filter((cell) => cell.task === column.task));
    return cells.length === 0 ? [] : [{ ...column, axis: axis_of(cells.flatMap((cell) => [cell.value ?? NaN, cell.interval?.low ?? NaN, cell.interval?.high ?? NaN])) }];
  }));
  // The same folder can hold different weights over time.
  const needs_facts = ({ model }: GridRow) => further_options(model) !== '' || rows.some((other) => other.model !== model && checkpoint_label(other.model) === checkpoint_label(model));

  const is_same = (a: Selected, b: Selected) => a.job === b.job && a.run === b.run && a.task === b.task;
  // A third score replaces the second, so that one baseline can be compared with several others.
  function toggle(one: Selected): void {
    const others = selected.filter((other) => !is_same(one, other));
    selected = others.length < selected.length ? others : [...others.filter((other) => other.task === one.task).slice(0, 1), one];
  }
</script>

<section class="card" aria-label="Scores by checkpoint and task">
  <div class="scrolled">
    <table class="table">
      <thead>
        <tr>
          <th scope="col">Checkpoint</th>
          {#each columns as column (column.task)}
            <th scope="col">
              <bdi class="task">{column.task}</bdi>
              <span class="caption" dir="auto">{column.facts.join(' · ')}</span>
            </th>
          {/each}
        </tr>
      </thead>
      <tbody>
        {#each rows as row, index (index)}
          <tr>
            <th scope="row"><ModelLink model={row.model} with_commit />{#if needs_facts(row)}<span class="caption">{row.model.commit.slice(0, 8)}, {with_options(row.model.dtype, row.model)}</span>{/if}{#if row.variant !== ''}<span class="variant second" dir="auto">{row.variant}</span>{/if}</th>
            {#each columns as column (column.task)}
              {@const cell = row.cells.find((one) => one.task === column.task)}
              <td>
                {#if cell}
                  {@const one = { job: cell.job, run: cell.run, task: column.task }}
                  <div class="cell">
                    <input class="no-print" type="checkbox" aria-label="Compare {cell.name ?? row_label(row)} on {column.task}" checked={selected.some((other) => is_same(one, other))} onchange={() => toggle(one)} />
                    <a class="cut" href={carrying(`${run_path(cell.job, cell.run)}?task=${encodeURIComponent(column.task)}`, place.query, ['by'])} data-row><strong>{cell.is_scored ? score(cell.value) : 'Answers'}</strong> <bdi>{cell.name ?? ''}</bdi></a>
                    <span class="no-wrap"><NotesButton warns notes={cell.notes} about="{row_label(row)} on {column.task}" /></span>
                  </div>
                  {#if cell.interval}<div class="interval"><span class="caption no-wrap">{range(cell.interval.low, cell.interval.high)}</span><Interval axis={column.axis} value={cell.value} interval={cell.interval} height={16} /></div>{/if}
                {/if}
              </td>
            {/each}
          </tr>
        {:else}
          <tr><td>Nothing matches “{place.query.get('q')}”.</td></tr>
        {/each}
      </tbody>
    </table>
  </div>
  <div class={['row', 'apart', 'small-text', 'foot', selected.length > 0 && 'pinned']}>
    <span class="second" role="status">
      {#if selected[0] && selected[1]}<a class="button primary" href={changed_path(selected[0], selected[1], selected[0].task, place.query.get('by'))}>Answers that changed</a>
      {:else if selected[0]}Select another score of <bdi>{selected[0].task}</bdi>.
      {:else}Select two scores of a task to see the answers that changed. Ranges are 95% intervals.{/if}
    </span>
    {#if rows.length < matching.length}<button class="small" onclick={() => (limit += kRowsPerStep)}>Show more of {count(matching.length)}</button>{/if}
    {#if !table.is_complete}<a href="/jobs">Older runs and further tasks</a>{/if}
  </div>
</section>
{#if rankable.length > 0}<RankingCard tasks={rankable} />{/if}

<style>
  section { padding-block: 0.5rem 0.25rem }
  .scrolled { position: relative; overflow-x: auto }
  .table th { white-space: normal; vertical-align: top; font-weight: 400 }
  .table th:first-child { width: 18rem; min-width: 7rem; max-width: 22rem; position: sticky; left: 0; background: var(--card) }
  .table thead th:first-child, .task { color: var(--text); font-size: var(--size-15); font-weight: 600 }
  .table td { min-width: 13rem; padding-right: 1.5rem; vertical-align: top }
  tbody tr:last-child th { border-bottom: 0 }
  th .caption, .variant { display: block; max-width: 26rem }
  .cell { display: flex; align-items: center; gap: 0.6rem }
  .cell a { max-width: 14rem; min-height: 1.5rem }
  .cell a:not(:hover) { text-decoration: none }
  strong { font-size: var(--size-15) }
  .interval { display: grid; grid-template-columns: 7.5rem minmax(0, 20rem); align-items: center; gap: 0.5rem; padding-left: 1.7rem }
  .foot { min-height: 3rem; border-top: 1px solid var(--hairline); background: var(--card) }
  .pinned { position: sticky; bottom: 0 }
</style>
