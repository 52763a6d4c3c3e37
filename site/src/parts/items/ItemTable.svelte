<script lang="ts">
  // Items, a row each: the question, the target, the answer with the part that was read, and one verdict.
  import type { Schemas } from '../../lib/api.ts';
  import { kNone, margin, nats } from '../../lib/format.ts';
  import { choice_words, ending } from '../../lib/item_words.ts';
  import { go, place } from '../../lib/router.svelte.ts';
  import { session } from '../../lib/session.svelte.ts';
  import { item_path } from '../../lib/words.ts';
  import Definition from '../display/Definition.svelte';
  import { without_images } from '../images/images.ts';
  import WithImages from '../images/WithImages.svelte';
  import Cell from './Cell.svelte';
  import { with_filter } from './filters.ts';
  import { grade_behind, whole_words } from './grades.ts';
  import MarkedAnswer from './MarkedAnswer.svelte';
  import Pips from './Pips.svelte';
  import Verdict from './Verdict.svelte';
  type Row = Schemas['ItemRow'];
  let { items, job, run, task, verdict, has_reasons }: { items: Row[]; job: string; run: number; task: string; verdict: string; has_reasons: boolean } = $props();

  const kHeads: Record<Schemas['ItemKind'], string> = { multiple_choice: 'Chosen', generate: 'Answer', loglikelihood: 'Log-likelihood', rolling: 'Log-likelihood' };
  const kind = $derived(items[0]?.kind ?? 'multiple_choice');
  const has_target = $derived(items.some((item) => item.gold ?? item.target));
  const has_verdicts = $derived(items.some((item) => item.right !== null || item.grade !== undefined || !item.settled));
  const has_votes = $derived(!session.is_local || items.some((item) => item.votes.wanted > 1));
  const path = (item: Row) => with_filter(item_path(job, run, task, item.number), place.query);
  const remarks = (item: Row) => [
    ...(item.columns ?? []).filter(({ value }) => value !== '').map(({ name, value }) => `${name}: ${value}`),
    ...(item.sample ? [`document ${item.sample.document}, sample ${item.sample.index + 1}`] : []),
    ...(item.ending === 'limit' || item.finished_thinking === false ? [(item.ending ? 'answer ended by the ' : '') + ending(item)] : []),
    ...(item.parent === undefined ? [] : [`continues item ${item.parent}`]),
    ...(item.tool_result === undefined ? [] : [`tool result: ${item.tool_result}`]),
  ].join(' · ');

  // A click anywhere in a row opens it, unless it selects text. The keyboard uses the row's link.
  function open(event: MouseEvent, item: Row) {
    if (!(event.target as Element).closest('a, button') && getSelection()?.isCollapsed !== false) go(path(item));
  }
</script>

<table class={['table', kind]}>
  <thead>
    <tr>
      <th class="number">Item</th><th>{kind === 'rolling' ? 'Text' : 'Question'}</th>
      {#if has_target}<th class="target">Target</th>{/if}
      <th class="answer">{kHeads[kind]}</th>
      {#if has_verdicts}<th class="outcome">Verdict</th>{/if}
      {#if kind === 'multiple_choice'}<th class="right extra"><Definition term="margin" text="Margin" /></th>{/if}
      {#if has_votes}<th class="extra votes"><Definition term="votes" text="Votes" /></th>{/if}
    </tr>
  </thead>
  <tbody>
    {#each items as item (item.number)}
      {@const remark = without_images(remarks(item))}
      {@const question = item.question_text ?? item.question}
      <tr onclick={(event) => open(event, item)}>
        <td class="number"><a href={path(item)} data-row>{item.number}</a></td>
        <td class="question">
          <span class={['lines', !item.question && 'second']} dir="auto" title={without_images(question)}><WithImages text={question || 'Text not shown'} runs={[{ job, run }]} is_small /></span>
          {#if remark !== ''}<span class="lines single caption" title={remark}>{remark}</span>{/if}
          {#if item.match && item.match.in !== 'answer'}<span class="second">In the {item.match.in}: <bdi><MarkedAnswer text={item.match.marked} /></bdi></span>{/if}
        </td>
        {#if has_target}<td class="target"><span class="lines" dir="auto" title={item.gold_text ?? item.target}>{choice_words(item.gold, item.gold_text) ?? item.target ?? kNone}</span></td>{/if}
        <td class="answer">
          <span class={['lines', has_reasons && item.grade?.reason && !item.match && 'single']} dir="auto">
            {#if item.match?.in === 'answer'}<MarkedAnswer text={item.match.marked} />
            {:else if item.text}<MarkedAnswer text={whole_words(item.text)} right={item.credit_text === undefined ? item.right : null} />
            {:else}{item.failure ?? choice_words(item.chosen, item.chosen_text) ?? item.answer ?? (kind === 'generate' ? kNone : nats(item.loglikelihood ?? null))}{/if}
          </span>
          {#if has_reasons && item.grade?.reason}<span class="lines single caption" dir="auto">Reason: {item.grade.reason}</span>{/if}
        </td>
        {#if has_verdicts}
          <td class="outcome">
            {#if item.settled}<Verdict right={item.right} grade={grade_behind(verdict, item.grade)} credit={item.credit_text} />
            {:else if item.failure !== undefined}<span class="failed"><Cell look="failed" />failed</span>
            {:else}<span class="second">pending</span>{/if}
          </td>
        {/if}
        {#if kind === 'multiple_choice'}<td class="right extra">{margin(item.margin)}{item.tie ? ' tie' : ''}</td>{/if}
        {#if has_votes}<td class="extra"><Pips votes={item.votes} /></td>{/if}
      </tr>
    {/each}
  </tbody>
</table>

<style>
  .table { table-layout: fixed }
  tbody tr { cursor: pointer }
  tbody tr:focus-within { background: var(--selected) }
  .table td { vertical-align: top }
  th.number { width: 3.75rem }
  th.target, th.answer { width: 22% }
  .generate th.target { width: 12% }
  .generate th.answer { width: 42% }
  .generate:has(.votes) th.answer { width: 33% }
  th.outcome { width: 7rem }
  th.extra { width: 5.5rem }
  th.votes { width: 9.5rem }
  .lines { display: -webkit-box; -webkit-box-orient: vertical; -webkit-line-clamp: 2; line-clamp: 2; overflow: hidden }
  .failed { display: inline-flex; align-items: center; gap: 0.4rem }
  .number a { display: inline-block; min-width: 1.5rem; min-height: 1.5rem }
  @media (min-width: 1024px) { .single { -webkit-line-clamp: 1; line-clamp: 1 } }
  @media (max-width: 1023px) {
    .extra { display: none }
    .answer .lines { -webkit-line-clamp: 3; line-clamp: 3 }
  }
  /* On a phone, a row has the question, the answer below it, and then the target beside the verdict. */
  @media (max-width: 639px) {
    thead { display: none }
    tbody tr { display: grid; grid-template-columns: auto minmax(0, 1fr) auto; gap: 0.1rem 0.4rem; padding-block: 0.5rem; border-top: 1px solid var(--hairline) }
    .table td { height: auto; padding: 0; border: 0 }
    .number { grid-area: 1 / 1 / 4 }
    .question { grid-area: 1 / 2 / auto / 4 }
    .question > :first-child { font-weight: 600 }
    .answer { grid-area: 2 / 2 / auto / 4 }
    .target { grid-area: 3 / 2; color: var(--text-2) }
    .target span::before { content: 'Target: ' }
    .outcome { grid-area: 3 / 3 }
  }
</style>
