<script lang="ts">
  // The text that the model generated, and what each filter and muster's scorer extracted from it.
  import type { Schemas } from '../../lib/api.ts';
  import { count, counted, kNone, nats } from '../../lib/format.ts';
  import { beginning } from '../../lib/lines.ts';
  import Copy from '../controls/Copy.svelte';
  import Definition from '../display/Definition.svelte';
  import { grading_metric } from './grades.ts';
  import MarkedAnswer from './MarkedAnswer.svelte';
  import Verdict from './Verdict.svelte';
  interface Props { generation: Schemas['Generation']; grade?: Schemas['Grade'] | undefined; other_grades?: Schemas['Grade'][] | undefined }
  let { generation, grade, other_grades = [] }: Props = $props();

  const kMaxRepeated = 80;  // Characters of a text that the table shows again.
  const is_at_limit = $derived(generation.ending ? generation.ending === 'limit' : generation.cut_off === '' && generation.max_tokens !== null && generation.tokens >= generation.max_tokens);
  const grades = $derived([...(grade?.scorer === undefined ? [] : [grade]), ...other_grades]);
  const has_scorer_row = $derived(grades.length > 0);
  // Laying out a very long text blocks the page, so at first only the part around its answer is shown.
  const kMaxPiece = 10_000;
  const whole = $derived(grade?.marked?.answer ? grade.marked : { before: '', answer: '', after: generation.text ?? '' });
  let shows_all = $state(false);
  const is_shortened = $derived(!shows_all && Object.values(whole).some((piece) => piece.length > kMaxPiece));
  const shown = $derived(is_shortened ? { before: whole.before.slice(-kMaxPiece), answer: beginning(whole.answer, kMaxPiece), after: beginning(whole.after, kMaxPiece) } : whole);
  let shows_thinking = $state(false);  // It can be very long, so it is rendered on request.
</script>

<section class="card stack tight" aria-labelledby="generated-title">
  <div class="row apart">
    <h2 id="generated-title">Generated text</h2>
    <span class="row small-text">
      {#if generation.tokens > 0}<span class="second">{counted(generation.tokens, 'token')}{#if generation.loglikelihood !== 0}, log-likelihood {nats(generation.loglikelihood)}{/if}</span>{/if}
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
    <pre class="text-block" dir="auto" tabindex="0"><MarkedAnswer text={shown} right={grade?.cause === 'right'} /></pre>
    {#if is_shortened}<p class="row small-text"><span class="second">Showing a part of {counted(generation.text.length, 'character')}.</span><button class="small" onclick={() => (shows_all = true)}>Show the whole text</button></p>{/if}
    {#if grade?.marked?.answer}<p class="second small-text">Underlined: the answer that {grade.scorer === undefined ? 'lm-eval’s metric' : 'muster_acc'} found.</p>{/if}
  {/if}
  {#if generation.cut_off !== ''}<p class="second small-text">The text ended at a stop string, and <code>{JSON.stringify(generation.cut_off)}</code> was removed.</p>
  {:else if is_at_limit}<p class="second small-text">The text reached the limit of {count(generation.tokens)} tokens.</p>
  {:else if generation.ending === 'end_token'}<p class="second small-text">The model ended the text.</p>{/if}
  {#if generation.filters.length > 0 || has_scorer_row}
    <details open={!has_scorer_row}>
      <summary class="second small-text">Every verdict on this text ({grades.length + generation.filters.length})</summary>
      <table class="table">
        <thead><tr><th><Definition term="filter" text="Filter" />{has_scorer_row ? ' or scorer' : ''}</th><th>Extracted</th><th>Result</th></tr></thead>
        <tbody>
          {#each grades as one, index (index)}
            <tr>
              <td dir="auto">{grading_metric(one)}</td>
              <td><code dir="auto">{one.answer || kNone}</code>{#if one.reason}<p class="second" dir="auto">{one.reason}</p>{/if}</td>
              <td><Verdict right={one.cause === 'right'} grade={one} /></td>
            </tr>
          {/each}
          {#each generation.filters as one, index (index)}
            <tr>
              <td class="whole-words">{one.filter}{#if one.main && (generation.filters.length > 1 || has_scorer_row)}<span class="second">&nbsp;(lm-eval’s metric)</span>{/if}</td>
              <td>{#if one.text.length > kMaxRepeated && one.text.trim() === generation.text?.trim()}<span class="second">The whole text</span>{:else}<code dir="auto">{beginning(one.text, kMaxPiece)}</code>{/if}</td>
              <td><Verdict right={one.right} /></td>
            </tr>
          {/each}
        </tbody>
      </table>
    </details>
  {/if}
</section>

<style>
  summary { cursor: pointer; padding-block: 0.25rem }
  pre { max-height: min(70vh, 32rem); overflow: auto }
  .thinking { margin-block: 0.25rem; color: var(--text-2) }
</style>
