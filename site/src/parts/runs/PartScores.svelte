<script lang="ts">
  // A row for each label, field, tool or named score of a user's own task, and the confusion matrix of its labels.
  import type { Schemas } from '../../lib/api.ts';
  import { place, with_query } from '../../lib/router.svelte.ts';
  import { capital } from '../../lib/words.ts';
  import ConfusionMatrix from '../items/ConfusionMatrix.svelte';
  import { cell_of } from '../items/confusions.ts';
  import { kNoFilter } from '../items/filters.ts';
  import ValueScores from './ValueScores.svelte';
  let { part }: { part: Schemas['TaskPart'] } = $props();

  const kMaxRows = 8;
  const name = $derived(part.part === 'score' ? 'named score' : part.part);
  const has_matrix = $derived(part.confusions.length > 0);
</script>

<section class={['card', has_matrix && 'columns']} aria-label="Scores by {name}">
  <div class="stack tight">
    <ValueScores heading={capital(name)} grouping={{ part: part.part, column: part.part }} measure={part} items={part.items} limit={kMaxRows} has_plot={!has_matrix} />
    {#each part.notes as note, index (index)}<p class="caption" dir="auto">{note}</p>{/each}
  </div>
  {#if has_matrix}<ConfusionMatrix confusions={part.confusions} chosen={cell_of(place.query)} list="list" answers={({ cell }) => with_query({ ...kNoFilter, cell: String(cell) })} />{/if}
</section>

<style>
  section { padding-block: 0.5rem; column-gap: 2.5rem }
</style>
