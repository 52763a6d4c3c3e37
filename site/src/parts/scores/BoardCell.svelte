<script lang="ts">
  // A value in a column that is not sorted by: the number, its interval, if one is known, small beneath it.
  import type { Schemas } from '../../lib/api.ts';
  import { kNone } from '../../lib/format.ts';
  import { score_text } from '../../lib/score_unit.ts';
  import { run_path } from '../../lib/words.ts';
  import Interval from './Interval.svelte';
  import NotesButton from './NotesButton.svelte';
  let { cell, column }: { cell: Schemas['Cell'] | null; column: Schemas['Column'] } = $props();
</script>

{#if cell}
  <a href={run_path(cell.job, cell.run)} title={cell.note || `n ${cell.n}`}>{score_text(column, cell.value)}</a>
  {#if column.axis && cell.interval}<span class="plot"><Interval axis={column.axis} value={cell.value} interval={cell.interval} hollow={cell.partial} height={12} /></span>{/if}
  <NotesButton notes={cell.notes} about={column.task} />
{:else}<span class="second" title="Not evaluated">{kNone}</span>{/if}

<style>
  .plot { display: block; width: 5.5rem; margin-left: auto }
</style>
