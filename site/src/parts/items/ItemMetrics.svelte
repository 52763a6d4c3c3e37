<script lang="ts">
  // An item's value under each metric.
  import type { Schemas } from '../../lib/api.ts';
  import { score } from '../../lib/format.ts';
  import { metric } from '../../lib/words.ts';
  import Underscored from '../display/Underscored.svelte';
  let { item }: { item: Schemas['Item'] } = $props();
</script>

<details class="card" open={!item.sample && item.right === null}>
  <summary>{item.scored_by === 'submitter' ? 'Reported scores' : 'Scores'}</summary>
  <table class="table">
    <thead><tr><th>Metric</th><th class="right">Value</th></tr></thead>
    <tbody>{#each item.metrics as one, index (index)}<tr><td dir="auto"><Underscored text={metric(one.metric, one.filter)} /></td><td class="right">{score(one.value)}</td></tr>{/each}</tbody>
  </table>
  {#if item.sample}<p class="second small-text">An avg metric has the value of this sample. The others are those of its document.</p>{/if}
</details>

<style>
  summary { cursor: pointer }
  .table { max-width: 36rem }
</style>
