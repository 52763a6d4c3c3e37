<script lang="ts">
  // Scores as lm-eval prints them. There can be thousands, so the table is laid out on request.
  import type { Schemas } from '../../lib/api.ts';
  import { score } from '../../lib/format.ts';
  import { metric } from '../../lib/words.ts';
  import Underscored from '../display/Underscored.svelte';
  let { scores }: { scores: Pick<Schemas['Score'], 'task' | 'metric' | 'filter' | 'value' | 'stderr'>[] } = $props();

  let is_open = $state(false);
</script>

<details bind:open={is_open}>
  <summary class="second small-text">Four decimals and standard errors</summary>
  {#if is_open}
    <table class="table" aria-label="Exact scores">
      <thead><tr><th>Task</th><th>Metric</th><th class="right">Value</th><th class="right">Stderr</th></tr></thead>
      <tbody>
        {#each scores as one, index (index)}
          <tr><td dir="auto"><Underscored text={one.task} /></td><td dir="auto"><Underscored text={metric(one.metric, one.filter)} /></td><td class="right">{score(one.value)}</td><td class="right">{score(one.stderr)}</td></tr>
        {/each}
      </tbody>
    </table>
  {/if}
</details>

<style>
  summary { cursor: pointer; padding-block: 0.25rem; width: fit-content }
  .table { max-width: 48rem }
</style>
