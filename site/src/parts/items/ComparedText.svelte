<script lang="ts">
  // One run's text in a comparison, with its verdict. Its thinking is folded.
  import { counted } from '../../lib/format.ts';
  import { grade_behind, type ShownAnswer } from './grades.ts';
  import MarkedAnswer from './MarkedAnswer.svelte';
  import Verdict from './Verdict.svelte';
  // `verdict` is null if the two runs have none in common. A report has no `href`.
  let { name, is_first = false, answer, href, verdict }: { name: string; is_first?: boolean; answer: ShownAnswer; href?: string; verdict: string | null } = $props();

  const text = $derived(answer.text);
  const is_right = $derived(text?.right ?? answer.right);
  const grade = $derived(verdict === null ? undefined : grade_behind(verdict, text?.grade));
  // The underlined answer explains a verdict by rules. Any other needs its reason.
  const remark = $derived(text?.marked.answer ? '' : (grade?.reason ?? ''));
</script>

<div class="side stack tight" role="group" aria-label="Answer of {name}">
  <p class="verdict small-text">
    <strong class="cut name" dir="auto" title={name}>{name}</strong>
    {#if answer.samples && verdict === null}<span>The first of {counted(answer.samples.count, 'sample')}</span>
    {:else if answer.samples}<span>{answer.samples.right} of {counted(answer.samples.count, 'sample')} right{text ? '. The first:' : ''}</span>{/if}
    {#if verdict !== null && (text !== undefined || !answer.samples)}<Verdict right={is_right} {grade} credit={answer.credit_text} />{/if}
    {#if href !== undefined}<a {href} data-row={is_first ? '' : undefined}>{text?.is_shortened ? 'Whole text' : 'Details'}<span class="visually-hidden">&nbsp;of {name}</span></a>{/if}
  </p>
  {#if text}
    {#if text.thinking !== undefined}
      <details>
        <summary class="second small-text">{text.finished_thinking === false ? 'Unfinished thinking' : 'Thinking'}</summary>
        <pre class="text-block thinking" dir="auto">{text.thinking}</pre>
      </details>
    {/if}
    {#if text.finished_thinking === false}<p class="second">There is no answer, because the thinking never ended.</p>
    {:else if text.marked.before + text.marked.answer + text.marked.after === ''}<p class="second">The text is empty.</p>
    {:else}<pre class="text-block" dir="auto"><MarkedAnswer text={text.marked} right={grade && grade.cause === 'right'} /></pre>{/if}
    {#if remark !== ''}<p class="second small-text" dir="auto">{remark}</p>{/if}
    {#if text.ending === 'limit'}<p class="second small-text">The text reached the token limit.</p>{/if}
  {:else}<p class="second small-text">Text not shown</p>{/if}
</div>

<style>
  .side { min-width: 0 }
  .verdict { display: flex; flex-wrap: wrap; align-items: center; gap: 0 0.6rem }
  .verdict a { margin-left: auto; padding-block: 0.2rem }
  .name { max-width: 100% }
  summary { cursor: pointer; padding-block: 0.25rem }
  .thinking { color: var(--text-2) }
</style>
