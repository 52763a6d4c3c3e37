<script lang="ts">
  // The runs, the unrounded figures and the test behind one task of a comparison. `has_sentence`: no summary gives the verdict.
  import type { Schemas } from '../../lib/api.ts';
  import { p_value, score, signed } from '../../lib/format.ts';
  import { with_options } from '../../lib/model_options.ts';
  import { run_path, run_word } from '../../lib/words.ts';
  import ModelLink from '../scores/ModelLink.svelte';
  let { data, has_sentence }: { data: Schemas['Comparison']; has_sentence: boolean } = $props();

  const test = $derived(data.test === 'mcnemar' ? 'McNemar’s exact test' : 'A paired bootstrap');
</script>

<details class="small-text">
  <summary class="second">Runs and statistics</summary>
  <dl>
    {#each [['A', data.a], ['B', data.b]] as const as [letter, one] (letter)}
      <dt>{letter}</dt>
      <dd>
        <strong>{score(one.score?.value ?? null)}</strong> <ModelLink model={one.model} href={run_path(one.job, one.run)} />
        <span class="second">@{one.model.commit.slice(0, 8)} {with_options(one.model.dtype, one.model)}, job {run_word(one.job, one.run)}</span>
      </dd>
    {/each}
    {#if data.difference}
      <dt>B − A</dt>
      <dd><strong>{signed(data.difference.value, 4)}</strong>{data.by_loglikelihood ? ' nats of log-likelihood per item' : ''}, 95% interval {signed(data.difference.low, 4)} to {signed(data.difference.high, 4)}</dd>
    {/if}
    {#if data.p !== null && data.p_adjusted !== null}
      <dt>Test</dt>
      <dd>{test} on {data.common} {data.has_samples ? 'documents' : 'items'}: {p_value(data.p)}{data.tasks.length > 1 ? `, or ${p_value(data.p_adjusted)} with Holm’s correction for ${data.tasks.length} tasks` : ''}</dd>
    {/if}
  </dl>
  {#if has_sentence}<p>{data.whole_sentence ?? data.sentence}</p>{/if}
</details>

<style>
  summary { cursor: pointer; padding-block: 0.25rem; width: fit-content }
  dl { display: grid; grid-template-columns: max-content minmax(0, 1fr); gap: 0.35rem 1rem; margin-block: 0.35rem; align-items: baseline }
  dt { font-weight: 600 }
  dd { margin: 0 }
</style>
