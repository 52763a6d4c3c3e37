<script lang="ts">
  // Items, a row each: the question, what is right, what was said, by how much, and who agreed.
  import type { Schemas } from '../../lib/api.ts';
  import { kNone, margin, nats } from '../../lib/format.ts';
  import { ending } from '../../lib/item_words.ts';
  import { look_by } from '../../lib/marks.ts';
  import { session } from '../../lib/session.svelte.ts';
  import { item_path } from '../../lib/words.ts';
  import Definition from '../display/Definition.svelte';
  import Pips from './Pips.svelte';
  import Cell from './Cell.svelte';
  import { kCauseWords } from './grades.ts';
  import MarkedAnswer from './MarkedAnswer.svelte';
  import ScorerVerdict from './ScorerVerdict.svelte';
  let { items, job, run, task }: { items: Schemas['ItemRow'][]; job: string; run: number; task: string } = $props();
  const kind = $derived(items[0]?.kind ?? 'multiple_choice');
  const has_target = $derived(kind === 'multiple_choice' || items.some((item) => item.target));
  const kHeads: Record<Schemas['ItemKind'], string> = { multiple_choice: 'Chosen', generate: 'Answer', loglikelihood: 'Log-likelihood', rolling: 'Log-likelihood' };
  const expected = (item: Schemas['ItemRow']) => item.gold ?? item.target ?? kNone;
  // An item with several requests, or with private text, has no single answer to show.
  const has_answers = $derived(kind === 'multiple_choice' || items.some((item) => ((kind === 'generate' ? item.answer : item.loglikelihood) ?? null) !== null));
  const has_scorer = $derived(items.some((item) => item.grade?.scorer !== undefined));
  const has_votes = $derived(!session.is_local || items.some((item) => item.votes.wanted > 1));
  const said = (item: Schemas['ItemRow']) => (has_answers ? (item.chosen ?? item.answer ?? nats(item.loglikelihood ?? null)) : 'settled');
  const remarks = (item: Schemas['ItemRow']) => [
    ...(item.sample ? [`document ${item.sample.document}, sample ${item.sample.index + 1}`] : []),
    ...(item.ending === 'limit' || item.finished_thinking === false ? [ending(item)] : []),
    ...(item.grade?.cause === 'does_not_compile' ? [kCauseWords.does_not_compile.toLowerCase()] : []),
    ...(item.parent === undefined ? [] : [`continues item ${item.parent}`]),
    ...(item.tool_result === undefined ? [] : [`tool result: ${item.tool_result}`]),
    ...(item.failure ? [item.failure] : []),
  ].join(' · ');
  function in_short(item: Schemas['ItemRow']): string {
    if (kind === 'multiple_choice') return `chose ${said(item)}, correct ${expected(item)}, margin ${margin(item.margin)}`;
    return [has_answers ? `${kHeads[kind].toLowerCase()} ${said(item)}` : 'settled', ...(item.target ? [`target ${item.target}`] : [])].join(', ');
  }
</script>

<table class={['table', kind !== 'multiple_choice' && 'texts', has_scorer && 'scored', kind === 'generate' && !has_target && !has_scorer && 'replies']}>
  <thead>
    <tr>
      <th>Item</th><th>{kind === 'rolling' ? 'Text' : 'Question'}</th>
      {#if has_target}<th class="answer">{#if kind === 'multiple_choice'}<Definition term="gold" text="Correct" />{:else}Target{/if}</th>{/if}
      <th class="answer">{has_scorer ? 'Main metric' : has_answers ? kHeads[kind] : 'Status'}</th>
      {#if has_scorer}<th class="answer"><Definition term="muster_acc" text="muster_acc" /></th>{/if}
      {#if kind === 'multiple_choice'}<th class="right answer"><Definition term="margin" text="Margin" /></th>{/if}
      {#if has_votes}<th class="votes"><Definition term="votes" text="Votes" /></th>{/if}
    </tr>
  </thead>
  <tbody>
    {#each items as item (item.number)}
      <tr>
        <td class="number"><a href={item_path(job, run, task, item.number)} data-row>{item.number}</a></td>
        <td class="question">
          <span class={['text', 'cut', !item.question && 'second']} dir="auto" title={item.question}>{item.question || 'Text not shown'}</span>
          {#if item.match}<span class="excerpt second">In the {item.match.in}: <bdi><MarkedAnswer text={item.match.marked} /></bdi></span>
          {:else if item.grade?.marked}<span class="excerpt second" dir="auto"><MarkedAnswer text={item.grade.marked} /></span>{/if}
          {#if remarks(item) !== ''}<span class="caption">{remarks(item)}</span>{/if}
          <span class="phone second">
            {#if item.settled}<Cell look={look_by(item.right)} /> <span class="short">{in_short(item)}</span> {#if has_votes}<Pips votes={item.votes} bare={!item.votes.reused} />{/if}{:else if item.failure !== undefined}<Cell look="failed" /> failed{:else}not settled yet{/if}
          </span>
          {#if has_scorer && item.grade}<span class="phone second">muster_acc: <ScorerVerdict grade={item.grade} /></span>{/if}
        </td>
        {#if has_target}<td class="answer cut" dir="auto" title={item.target}>{expected(item)}</td>{/if}
        <td class="answer">{#if item.settled}<span class="said"><Cell look={look_by(item.right)} /><span class="cut" dir="auto" title={item.answer}>{said(item)}</span>{#if item.right !== null}<span class="visually-hidden">{item.right ? ', correct' : ', wrong'}</span>{/if}</span>{:else if item.failure !== undefined}<span class="said"><Cell look="failed" />failed</span>{:else}<span class="second">pending</span>{/if}</td>
        {#if has_scorer}<td class="answer">{#if item.grade}<ScorerVerdict grade={item.grade} />{/if}</td>{/if}
        {#if kind === 'multiple_choice'}<td class="right answer">{margin(item.margin)}{item.tie ? ' tie' : ''}</td>{/if}
        {#if has_votes}<td class="votes"><Pips votes={item.votes} /></td>{/if}
      </tr>
    {/each}
  </tbody>
</table>

<style>
  .table { table-layout: fixed }
  th:first-child { width: 4rem }
  .answer { width: 5.5rem }
  .texts .answer { width: 18% }
  .replies .answer { width: 40% }
  .scored .answer { width: 13% }
  .votes { width: 11rem }
  .excerpt { display: block; font-family: var(--mono); font-size: var(--size-12); unicode-bidi: plaintext; text-align: left }
  .text { display: block }
  .said { display: inline-flex; align-items: center; gap: 0.4rem; max-width: 100% }
  .short { max-width: calc(100% - 1.25rem) }
  .phone { display: none }
  .number a { display: inline-block; min-width: 1.5rem; min-height: 1.5rem }
  @media (max-width: 639px) {
    .answer, .votes { display: none }
    th:first-child { width: 3.25rem }
    .text { white-space: normal; display: -webkit-box; -webkit-box-orient: vertical; -webkit-line-clamp: 2; line-clamp: 2; overflow: hidden }
    .phone { display: flex; flex-wrap: wrap; gap: 0.35rem; align-items: center; padding-top: 0.2rem }
  }
</style>
