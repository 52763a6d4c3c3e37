<script lang="ts">
  // The function or the judge behind the shown verdicts.
  import type { Schemas } from '../../lib/api.ts';
  import LongText from '../display/LongText.svelte';
  let { grading }: { grading: Schemas['Grading'] } = $props();

  const facts = $derived(Object.entries({ 'Judge’s commit': grading.judge_commit, 'Prompt hash': grading.prompt_hash, Version: grading.version }).filter(([, value]) => value));
</script>

<section class="card stack tight" aria-labelledby="grading-title">
  <h2 id="grading-title">Graded by <bdi>{grading.scorer}</bdi></h2>
  {#each facts as [name, value] (name)}<p class="small-text"><span class="second">{name}</span> <code>{value}</code></p>{/each}
  {#if grading.rubric}<h3>Rubric</h3><LongText text={grading.rubric} />{/if}
</section>
