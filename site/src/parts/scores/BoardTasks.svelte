<script lang="ts">
  // Which benchmarks stand in the table: up to four, the first is sorted by. And what else, as far as there is room.
  import { kMoreColumns, type MoreColumn } from '../../lib/board_columns.ts';
  import { kDefinitions } from '../../lib/definitions.ts';
  import { counted } from '../../lib/format.ts';
  import { type CatalogRow, aggregated_names } from '../../lib/task_tree.ts';
  import { go, with_query } from '../../lib/router.svelte.ts';
  import TaskList from './TaskList.svelte';
  let { rows, shown, more, room }: { rows: CatalogRow[]; shown: string[]; more: MoreColumn[]; room: number } = $props();
  const kMost = 4;
  let box = $state<HTMLElement>();
  let button = $state<HTMLElement>();

  // A fifth one takes the place of the last: the table stays sorted by the first.
  function toggled(task: string, is_wanted: boolean) {
    const next = is_wanted ? [...shown.slice(0, kMost - 1), task] : shown.filter((other) => other !== task);
    go(with_query({ task: next.join(','), ...(next[0] === shown[0] ? {} : { metric: null, filter: null, shots: null, settings: null }) }));
  }
  function toggled_more(column: MoreColumn, is_wanted: boolean) {
    const next = kMoreColumns.filter((one) => (one === column ? is_wanted : more.includes(one)));
    go(with_query({ cols: next.join(',') }, true));
  }
  function placed(event: ToggleEvent) {
    if (event.newState !== 'open' || !button || !box) return;
    const at = button.getBoundingClientRect();
    box.style.left = `${Math.max(8, Math.min(at.left, innerWidth - 432))}px`;
    box.style.top = `${at.bottom + 6}px`;
    box.style.maxHeight = `${innerHeight - at.bottom - 14}px`;
  }
  const aggregated = $derived(aggregated_names(rows));
  const sections = $derived([
    { label: 'Benchmarks', rows: rows.filter((row) => row.has_score && !aggregated.has(row.name)) },
    ...rows.filter((group) => group.has_score && group.children.length > 0).map((group) => ({ label: `Parts of ${group.name}`, rows: rows.filter((row) => row.ancestors.at(-1) === group.name) })),
  ]);
  const sort_by = (task: string) => go(with_query({ task: [task, ...shown.filter((other) => other !== task)].slice(0, kMost).join(','), metric: null, filter: null, shots: null, settings: null }));
</script>

<select aria-label="Task" value={shown[0]} onchange={(event) => sort_by(event.currentTarget.value)}>
  {#each sections as section (section.label)}
    <optgroup label={section.label}>{#each section.rows as row (row.name)}<option value={row.name}>{row.name}</option>{/each}</optgroup>
  {/each}
</select>
<button class="wide" popovertarget="board-tasks" bind:this={button}>Columns ({shown.length + more.length})</button>
<div id="board-tasks" popover bind:this={box} onbeforetoggle={placed}>
  <fieldset>
    <legend>Tasks (up to 4)</legend>
    <TaskList {rows} chosen={shown}>
      {#snippet entry(row)}
        {#if row.has_score}<label><input type="checkbox" checked={shown.includes(row.name)} onchange={(event) => toggled(row.name, event.currentTarget.checked)} /> {row.name} {#if row.results > 0}<span class="third no-wrap">{counted(row.results, 'model')}</span>{/if}</label>
        {:else}<span class="second small-text">{row.name}</span>{/if}
      {/snippet}
    </TaskList>
  </fieldset>
  <fieldset class="more">
    <legend>Extra columns (if space allows)</legend>
    {#each kMoreColumns as column (column)}
      <label><input type="checkbox" checked={more.includes(column)} disabled={!more.includes(column) && more.length >= room} onchange={(event) => toggled_more(column, event.currentTarget.checked)} /> {kDefinitions[column][0]}</label>
    {/each}
  </fieldset>
</div>

<style>
  #board-tasks { position: fixed; inset: auto; padding: 0.75rem 1rem; width: 26rem }
  fieldset { display: flex; flex-direction: column; gap: 0.15rem }
  legend { margin-bottom: 0.35rem }
  label { display: flex; align-items: center; gap: 0.5rem; min-height: 2rem; color: var(--text) }
  select { width: 12rem }
  .more { margin-top: 0.75rem }
  @media (max-width: 1279px) { .more { display: none } }
  @media (max-width: 639px) { .wide { display: none } select { flex: 1 1 8rem; min-width: 0 } }
</style>
