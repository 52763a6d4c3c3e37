<script lang="ts">
  // Which benchmarks stand in the table: up to four, the first is sorted by. And what else, as far as there is room.
  import type { Schemas } from '../lib/api.ts';
  import { kMoreColumns, type MoreColumn } from '../lib/board_columns.ts';
  import { kDefinitions } from '../lib/definitions.ts';
  import { count } from '../lib/format.ts';
  import { go, with_query } from '../router.svelte.ts';
  let { tasks, shown, more, room }: { tasks: Schemas['Task'][]; shown: string[]; more: MoreColumn[]; room: number } = $props();
  const kMost = 4;
  let box = $state<HTMLElement>();
  let button = $state<HTMLElement>();

  // A fifth one takes the place of the last: the table stays sorted by the first.
  function toggled(task: string, is_wanted: boolean) {
    const next = is_wanted ? [...shown.slice(0, kMost - 1), task] : shown.filter((other) => other !== task);
    go(with_query({ task: next.join(','), ...(next[0] === shown[0] ? {} : { metric: null, shots: null }) }));
  }
  function toggled_more(column: MoreColumn, is_wanted: boolean) {
    const next = kMoreColumns.filter((one) => (one === column ? is_wanted : more.includes(one)));
    go(with_query({ cols: next.join(',') }, true));
  }
  function placed(event: ToggleEvent) {
    if (event.newState !== 'open' || !button || !box) return;
    const at = button.getBoundingClientRect();
    box.style.left = `${Math.max(8, Math.min(at.left, innerWidth - 320))}px`;
    box.style.top = `${at.bottom + 6}px`;
  }
</script>

<button class="wide" popovertarget="board-tasks" bind:this={button}>Columns ({shown.length + more.length})</button>
<div id="board-tasks" popover bind:this={box} onbeforetoggle={placed}>
  <fieldset>
    <legend>Tasks (up to 4)</legend>
    {#each tasks as task (task.task)}
      <label><input type="checkbox" checked={shown.includes(task.task)} onchange={(event) => toggled(task.task, event.currentTarget.checked)} /> {task.task} <span class="third">{count(task.documents)}</span></label>
    {/each}
  </fieldset>
  <fieldset class="more">
    <legend>Extra columns (if space allows)</legend>
    {#each kMoreColumns as column (column)}
      <label><input type="checkbox" checked={more.includes(column)} disabled={!more.includes(column) && more.length >= room} onchange={(event) => toggled_more(column, event.currentTarget.checked)} /> {kDefinitions[column][0]}</label>
    {/each}
  </fieldset>
</div>
<label class="phone visually-hidden" for="board-task">Task</label>
<select class="phone" id="board-task" value={shown[0]} onchange={(event) => go(with_query({ task: [event.currentTarget.value, ...shown.filter((other) => other !== event.currentTarget.value)].slice(0, kMost).join(','), metric: null, shots: null }))}>
  {#each tasks as task (task.task)}<option value={task.task}>{task.task}</option>{/each}
</select>

<style>
  #board-tasks { position: fixed; inset: auto; padding: 0.75rem 1rem; width: 19rem }
  fieldset { display: flex; flex-direction: column; gap: 0.15rem }
  legend { margin-bottom: 0.35rem }
  label { display: flex; align-items: center; gap: 0.5rem; min-height: 2rem; color: var(--text) }
  .third { margin-left: auto }
  .more { margin-top: 0.75rem }
  .phone { display: none }
  @media (max-width: 1279px) { .more { display: none } }
  @media (max-width: 639px) { .wide { display: none } .phone { display: inline-block } select.phone { flex: 1 1 8rem; min-width: 0 } }
</style>
