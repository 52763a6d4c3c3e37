<script lang="ts">
  // One run's text in a comparison, with its verdict. Its thinking is folded.
  import type { Schemas } from '../../lib/api.ts';
  import { counted } from '../../lib/format.ts';
  import Cell from './Cell.svelte';
  import { grade_sentence } from './grades.ts';
  import MarkedAnswer from './MarkedAnswer.svelte';
  let { letter, name, answer, href, by_muster }: { letter: string; name: string; answer: Schemas['CompareAnswer']; href: string; by_muster: boolean } = $props();

  const text = $derived(answer.text);
  const is_right = $derived(text?.right ?? answer.right);
  // By the main metric, the grade adds something only if it names a cause or disagrees.
  const remark = $derived.by(() => {
    const grade = text?.grade;
    if (!grade) return '';
    const is_plain = grade.cause === 'right' || grade.cause === 'wrong_answer';
    return is_plain && (by_muster || (grade.cause === 'right') === is_right) ? '' : grade_sentence(grade);
  });
</script>

<div class="side stack tight" role="group" aria-label="Answer of {letter}">
  <p class="verdict small-text">
    <strong>{letter}</strong>
    <span class="second cut name" dir="auto" title={name}>{name}</span>
    {#if answer.samples}<span>{answer.samples.right} of {counted(answer.samples.count, 'sample')} correct{text ? '. The first:' : ''}</span>{/if}
    {#if text !== undefined || !answer.samples}<span class="result strong"><Cell look={is_right ? 'right' : 'wrong'} />{is_right ? 'Correct' : 'Wrong'}</span>{/if}
    <a {href} data-row={letter === 'A' ? '' : undefined}>{text?.is_shortened ? 'Whole text' : 'Details'}<span class="visually-hidden">&nbsp;of {letter}</span></a>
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
    {:else}<pre class="text-block" dir="auto"><MarkedAnswer text={text.marked} /></pre>{/if}
    {#if remark !== ''}<p class="second small-text" dir="auto">{remark}</p>{/if}
    {#if text.ending === 'limit'}<p class="second small-text">The text reached the token limit.</p>{/if}
  {:else}<p class="second small-text">Text not shown</p>{/if}
</div>

<style>
  .side { min-width: 0 }
  .verdict { display: flex; flex-wrap: wrap; align-items: center; gap: 0 0.6rem }
  .verdict a { margin-left: auto; padding-block: 0.2rem }
  .name { max-width: 45% }
  .result { display: inline-flex; align-items: center; gap: 0.4rem }
  summary { cursor: pointer; padding-block: 0.25rem }
  .thinking { color: var(--text-2) }
</style>
