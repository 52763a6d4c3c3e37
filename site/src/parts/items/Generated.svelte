<script lang="ts">
  // The text that the model generated, and what each filter and muster's scorer extracted from it.
  import type { Schemas } from '../../lib/api.ts';
  import { count, counted, kNone, nats } from '../../lib/format.ts';
  import Cell from './Cell.svelte';
  import Copy from '../controls/Copy.svelte';
  import Definition from '../display/Definition.svelte';
  import { grading_metric, kCauseWords } from './grades.ts';
  import MarkedAnswer from './MarkedAnswer.svelte';
  let { generation, grade }: { generation: Schemas['Generation']; grade?: Schemas['Grade'] | undefined } = $props();

  const kMaxRepeated = 80;  // Characters of a text that the table shows again.
  const is_at_limit = $derived(generation.ending ? generation.ending === 'limit' : generation.cut_off === '' && generation.max_tokens !== null && generation.tokens >= generation.max_tokens);
  const has_scorer_row = $derived(grade?.scorer !== undefined && grade.answer !== undefined);
  let shows_thinking = $state(false);  // It can be very long, so it is rendered on request.
</script>

<section class="card stack tight" aria-labelledby="generated-title">
  <div class="row apart">
    <h2 id="generated-title">Generated text</h2>
    <span class="row small-text">
      <span class="second">{counted(generation.tokens, 'token')}, log-likelihood {nats(generation.loglikelihood)}</span>
      {#if generation.text}<Copy text={generation.text} what="the generated text" label="Copy" />{/if}
    </span>
  </div>
  {#if generation.thinking !== undefined}
    <details bind:open={shows_thinking}>
      <summary class="second small-text">{generation.finished_thinking ? 'Thinking' : 'Unfinished thinking'} ({counted(generation.thinking.length, 'character')})</summary>
      {#if shows_thinking}
        <!-- svelte-ignore a11y_no_noninteractive_tabindex -->
        <pre class="text-block thinking" dir="auto" tabindex="0">{generation.thinking}</pre>
        <Copy text={generation.thinking} what="the thinking" label="Copy the thinking" />
      {/if}
    </details>
  {/if}
  {#if generation.finished_thinking === false}<p class="second">There is no answer, because the thinking never ended.</p>
  {:else if generation.text === ''}<p class="second">The text is empty.</p>
  {:else if generation.text !== null}
    <!-- svelte-ignore a11y_no_noninteractive_tabindex -->
    <pre class="text-block" dir="auto" tabindex="0">{#if grade?.marked}<MarkedAnswer text={grade.marked} />{:else}{generation.text}{/if}</pre>
    {#if grade?.marked?.answer}<p class="second small-text">Underlined: the answer that {grade.scorer === undefined ? 'the main metric' : 'muster_acc'} found.</p>{/if}
  {/if}
  {#if generation.cut_off !== ''}<p class="second small-text">The text ended at a stop string, and <code>{JSON.stringify(generation.cut_off)}</code> was removed.</p>
  {:else if is_at_limit}<p class="second small-text">The text reached the limit of {count(generation.tokens)} tokens.</p>
  {:else if generation.ending === 'end_token'}<p class="second small-text">The model ended the text.</p>{/if}
  {#if generation.filters.length > 0 || has_scorer_row}
    <table class="table">
      <thead><tr><th><Definition term="filter" text="Filter" />{has_scorer_row ? ' or scorer' : ''}</th><th>Extracted</th><th>Result</th></tr></thead>
      <tbody>
        {#each generation.filters as one, index (index)}
          <tr>
            <td class="whole-words">{one.filter}{#if one.main && (generation.filters.length > 1 || has_scorer_row)}<span class="second">&nbsp;(main)</span>{/if}</td>
            <td>{#if one.text.length > kMaxRepeated && one.text.trim() === generation.text?.trim()}<span class="second">The whole text</span>{:else}<code dir="auto">{one.text}</code>{/if}</td>
            <td><span class="result"><Cell look={one.right ? 'right' : 'wrong'} />{one.right ? 'Correct' : 'Wrong'}</span></td>
          </tr>
        {/each}
        {#if grade && has_scorer_row}
          <tr>
            <td class="whole-words">{grading_metric(grade)}</td>
            <td><code dir="auto">{grade.answer === '' ? kNone : grade.answer}</code></td>
            <td><span class="result"><Cell look={grade.cause === 'right' ? 'right' : 'wrong'} />{kCauseWords[grade.cause]}</span></td>
          </tr>
        {/if}
      </tbody>
    </table>
  {/if}
</section>

<style>
  .result { display: inline-flex; align-items: center; gap: 0.4rem; overflow-wrap: normal }
  summary { cursor: pointer; padding-block: 0.25rem }
  pre { max-height: min(70vh, 32rem); overflow: auto }
  .thinking { margin-block: 0.25rem; color: var(--text-2) }
</style>
