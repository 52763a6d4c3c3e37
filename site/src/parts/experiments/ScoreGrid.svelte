<script lang="ts">
  // Scores by row and task. It shows as many tasks as fit. Selected scores of one task lead to the answers that changed, and to a ranking.
  import { untrack } from 'svelte';
  import { count, counted } from '../../lib/format.ts';
  import { go, place, with_query } from '../../lib/router.svelte.ts';
  import { axis_of } from '../../lib/scale.ts';
  import { model_path } from '../../lib/words.ts';
  import Underscored from '../display/Underscored.svelte';
  import { changed_path } from '../scores/comparison.ts';
  import { least_widths, page_starts, shared_widths, words_of_task } from './column_widths.ts';
  import { Divergences } from './divergences.svelte.ts';
  import GridCell from './GridCell.svelte';
  import RankingCard from './RankingCard.svelte';
  import { choosing, type Grid, type GridColumn, type RankableTask, ranked_run, type RankedRun, type Setting } from './score_grid.ts';
  let { grid }: { grid: Grid } = $props();

  const kRowsPerStep = 30;
  let limit = $state(kRowsPerStep), width = $state(0), selected = $state.raw<RankableTask>({ task: '', runs: [] });

  const rows = $derived(grid.rows.slice(0, limit));
  const least = $derived(least_widths(grid)), starts = $derived(page_starts(least, width));
  const page = $derived(Math.max(0, starts.findLastIndex((start) => start <= Number(place.query.get('column'))))), first = $derived(starts[page] ?? 0);
  const shown = $derived(grid.columns.map((column, index) => ({ column, index })).slice(first, starts[page + 1]));
  const widths = $derived(shared_widths(shown.map(({ index }) => least[index]!), width));
  const cells_of = (index: number) => rows.flatMap(({ places }) => places[index]!.cell ?? []);
  const axes = $derived(shown.map(({ index }) => (widths.is_roomy ? axis_of(cells_of(index).flatMap(({ value, interval }) => [value ?? NaN, interval?.low ?? NaN, interval?.high ?? NaN])) : null)));

  const divergences = new Divergences();
  $effect(() => {
    const wanted = shown.flatMap(({ column, index }) => (column.measures_divergence ? cells_of(index).map((cell) => ({ task: column.task, cell })) : []));
    void untrack(() => divergences.load(wanted));
  });

  const setting_path = (column: GridColumn, setting: Setting) => with_query({ setting: choosing(place.query.get('setting')?.split(',') ?? [], column, setting).join(',') });
  const is_selected = (task: string, { word }: RankedRun) => selected.task === task && selected.runs.some((other) => other.word === word);
  function toggle(task: string, run: RankedRun): void {
    const others = selected.task === task ? selected.runs.filter(({ word }) => word !== run.word) : [];
    selected = { task, runs: is_selected(task, run) ? others : [...others, run] };
  }
  const can_rank = $derived(selected.runs.length > 1 && grid.columns.some(({ task, is_scored }) => task === selected.task && is_scored));
</script>

<section class="card" aria-label="Scores by checkpoint and task">
  <div bind:clientWidth={width}>
    {#if shown.length < grid.columns.length}
      <nav class="row pages small-text no-print" aria-label="Tasks of the table">
        <span class="second">{shown.length === 1 ? `Task ${first + 1}` : `Tasks ${first + 1}–${first + shown.length}`} of {grid.columns.length}</span>
        {#each [{ text: 'Previous', to: starts[page - 1] }, { text: 'Next', to: starts[page + 1] }] as { text, to } (text)}
          <button class="small" disabled={to === undefined} onclick={() => go(with_query({ column: to === 0 ? null : String(to) }), { replace: true })}>{text}</button>
        {/each}
      </nav>
    {/if}
    <table class="table">
      <thead>
        <tr>
          <th scope="col"><span class="task">Checkpoint</span></th>
          {#each shown as { column, index }, n (index)}
            <th scope="col" style:width="{widths.columns[n]}px">
              <bdi class="task">{#each words_of_task(column.task) as word, i (i)}{#if i > 0}<wbr />{/if}{word}{/each}</bdi>
              <span class="caption facts" dir="auto" title={column.facts.join(' · ')}><Underscored text={column.facts.join('\u00a0· ').replace(/(\d) item/, '$1\u00a0item')} /></span>
              {#if column.settings.length > 1}
                <span class="settings no-print">
                  <span aria-hidden="true">{column.settings.length} settings</span>
                  <select aria-label="Setting of {column.task}" value={column.settings.findIndex(({ is_shown }) => is_shown)} onchange={(event) => go(setting_path(column, column.settings[event.currentTarget.selectedIndex]!), { replace: true })}>
                    {#each column.settings as setting, i (setting.id)}<option value={i}>{setting.label} ({counted(setting.rows, 'checkpoint')})</option>{/each}
                  </select>
                </span>
              {/if}
            </th>
          {/each}
        </tr>
      </thead>
      <tbody>
        {#each rows as row, i (i)}
          <tr>
            <th scope="row">
              {#snippet title()}{#each row.title.split(/(?<=[/:])|(?=@)/) as part, n (n)}{#if n > 0}<wbr />{/if}{part}{/each}{/snippet}
              <a class="title" href={model_path(row.model, true)} dir="auto">{@render title()}</a>
              {#each row.details as detail (detail)}<span class="caption facts" dir="auto" title={detail}>{#each detail.split(/(?<==)/) as part, n (n)}{part}<wbr />{/each}</span>{/each}
            </th>
            {#each shown as { column, index }, n (index)}
              {@const { cell, elsewhere } = row.places[index]!}
              <td>
                {#if cell}
                  {@const run = ranked_run(cell, row)}
                  <GridCell {cell} {column} label={row.label} axis={axes[n]!} measured={divergences.of({ task: column.task, cell })} is_selected={is_selected(column.task, run)} toggle={() => toggle(column.task, run)} />
                {:else if elsewhere}
                  <a class="caption cut elsewhere" href={setting_path(column, elsewhere)} title="Show {column.task} with {elsewhere.label}" dir="auto">{widths.is_roomy || elsewhere.label.length <= 12 ? elsewhere.label : 'other setting'}</a>
                {/if}
              </td>
            {/each}
          </tr>
        {/each}
      </tbody>
    </table>
  </div>
  <div class={['row', 'apart', 'small-text', 'foot', selected.runs.length > 0 && 'pinned']}>
    <span class="row second" role="status">
      {#if selected.runs.length === 0}Ranges are 95% intervals. Select scores of one task to compare them.
      {:else if selected.runs.length === 1}<span>Select another score of <bdi>{selected.task}</bdi>.</span>
      {:else}
        <a class="button primary" href={changed_path(selected.runs[0]!, selected.runs.at(-1)!, selected.task, place.query.get('by'))}>Answers that changed</a>
        {#if selected.runs.length > 2}<span>from the first selected score to the last</span>{/if}
      {/if}
    </span>
    {#if rows.length < grid.rows.length}<button class="small" onclick={() => (limit += kRowsPerStep)}>Show more of {count(grid.rows.length)}</button>{/if}
  </div>
</section>
{#if can_rank}<RankingCard tasks={[selected]} />{/if}

<style>
  section { padding-block: 0.5rem 0.25rem }
  .pages { justify-content: flex-end; padding-block: 0.25rem }
  .table { table-layout: fixed }
  .table :is(th, td) { padding-right: 0.35rem; white-space: normal; vertical-align: top; font-weight: 400 }
  .task { color: var(--text); font-weight: 600 }
  .title { display: inline-block; padding-block: 0.15rem; min-height: 1.5rem }
  tbody tr:last-child th { border-bottom: 0 }
  .facts { display: -webkit-box; -webkit-box-orient: vertical; -webkit-line-clamp: 4; line-clamp: 4; overflow: hidden }
  /* A column is too narrow for a setting's label, so the list lies unseen over a short one. */
  .settings { position: relative; display: inline-block; line-height: 1.5rem; color: var(--link); font-size: var(--size-12); white-space: nowrap }
  .settings > span::after { content: '▾' }
  .settings:has(:focus-visible) { outline: 2px solid var(--link); border-radius: 3px }
  .settings select { position: absolute; inset: 0; width: 100%; min-height: 0; opacity: 0; cursor: pointer; color: var(--text) }
  .elsewhere { display: block; line-height: 1.5rem; font-style: italic }
  .foot { min-height: 3rem; padding-block: 0.25rem; border-top: 1px solid var(--hairline); background: var(--card) }
  .pinned { position: sticky; bottom: 0 }
</style>
