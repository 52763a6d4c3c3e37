<script lang="ts">
  // The verdict on a settled item, as a symbol and a few words.
  import type { Schemas } from '../../lib/api.ts';
  import { look_by } from '../../lib/marks.ts';
  import Cell from './Cell.svelte';
  import { verdict_words } from './grades.ts';
  let { right, grade, credit }: { right: boolean | null; grade?: Schemas['Grade'] | undefined; credit?: string | undefined } = $props();

  const look = $derived(look_by(credit !== undefined || grade?.cause === 'not_graded' ? null : right));
  const words = $derived(verdict_words(right, grade, credit));
</script>

{#if words !== ''}<span class={['verdict', `is-${look}`]} title={grade?.reason}><Cell {look} />{words}</span>{/if}

<style>
  .verdict { display: inline-flex; align-items: baseline; gap: 0.4rem; overflow-wrap: normal }
  .is-wrong { font-weight: 600 }
</style>
