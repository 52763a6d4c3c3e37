<script lang="ts">
  // What muster's scorer made of a text, in a table's cell: the answer that it found, or else the cause.
  import type { Schemas } from '../../lib/api.ts';
  import Cell from './Cell.svelte';
  import { kCauseWords } from './grades.ts';
  let { grade }: { grade: Schemas['Grade'] } = $props();

  const words = $derived(kCauseWords[grade.cause].toLowerCase());
</script>

<span class="verdict" title={grade.reason}>
  <Cell look={grade.cause === 'right' ? 'right' : 'wrong'} />
  {#if grade.answer}<span class="cut" dir="auto">{grade.answer}</span><span class="visually-hidden">, {words}</span>{:else}<span class="cut second">{words}</span>{/if}
</span>

<style>
  .verdict { display: inline-flex; align-items: center; gap: 0.4rem; max-width: 100% }
</style>
