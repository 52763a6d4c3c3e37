<script lang="ts">
  // The questions with each run's answer, side by side. Only a page of them is laid out at a time.
  import { count, counted } from '../lib/format.ts';
  import Empty from '../parts/display/Empty.svelte';
  import ComparedText from '../parts/items/ComparedText.svelte';
  import Notes from '../parts/scores/Notes.svelte';
  import { has_phrase, kFilters, passes, type ReportData, type Selection } from './data.ts';
  import ReportText from './ReportText.svelte';
  interface Props { data: ReportData; task_name: string; filter: keyof typeof kFilters; selection: Selection | undefined }
  let { data, task_name = $bindable(), filter = $bindable(), selection = $bindable() }: Props = $props();

  const { answers: tasks, runs, images, left_out } = $derived(data);
  const kPageSize = 25;
  let phrase = $state(''), limit = $state(kPageSize);

  const names = $derived([...new Set(tasks.map(({ task }) => task))]);
  const all = $derived(tasks.flatMap((task) => task.questions.map((question, place) => ({ task, question, place }))));
  const selected = $derived(selection?.places.map((place) => ({ task: selection!.task, question: selection!.task.questions[place]!, place })) ?? all);
  const found = $derived(selected.filter(({ task, question }) => (task_name === '' || task.task === task_name) && (phrase === '' || has_phrase(question, phrase))));
  const found_by = (name: typeof filter) => found.filter(({ question, place }) => passes(name, question, place, selection));
  const filters = $derived((Object.keys(kFilters) as (typeof filter)[]).filter((name) => name === 'All' || name === filter || all.some(({ question }) => kFilters[name](question))));
  const listed = $derived(found_by(filter));
  const restart = () => (limit = kPageSize);
</script>

<section class="card stack" aria-labelledby="answers-title">
  <h2 id="answers-title">Answers</h2>
  <Notes notes={left_out} title="Left out of this report" />
  {#if all.length > 0}
    <div class="row no-print">
      <input class="grow" type="search" aria-label="Search questions and answers" placeholder="Search questions and answers" dir="auto" bind:value={phrase} oninput={restart} />
      {#if names.length > 1}
        <select aria-label="Task" bind:value={task_name} onchange={() => { selection = undefined; restart(); }}><option value="">All tasks</option>{#each names as name (name)}<option value={name}>{name}</option>{/each}</select>
      {/if}
      {#if selection}<button class="small" aria-pressed="true" title="Remove this filter" onclick={() => (selection = undefined)}>{selection.text} <span aria-hidden="true">✕</span></button>{/if}
      {#each filters as name (name)}
        <button class="small" aria-pressed={filter === name} onclick={() => { filter = name; restart(); }}>{name} <span class="second">{count(found_by(name).length)}</span></button>
      {/each}
    </div>
    <ul class="plain-list">
      {#each listed.slice(0, limit) as { task, question } (question)}
        <li class="stack tight">
          <p class="question" dir="auto"><span class="second">{names.length > 1 ? `${task.task} ` : ''}{question.id}</span> <ReportText text={question.question} {images} /></p>
          {#if question.whole !== ''}<details><summary class="second small-text">Whole question</summary><p class="question" dir="auto"><ReportText text={question.whole} {images} /></p></details>{/if}
          {#if question.choices.length > 0}<p class="second small-text facts">{#each question.choices as choice, index (index)}<bdi><ReportText text={choice} {images} /></bdi>{/each}</p>{/if}
          <p class="small-text facts">
            {#each [...(question.target === '' ? [] : [['Target', question.target]]), ...question.columns] as [name, value], index (index)}<span><span class="second"><bdi>{name}</bdi>:</span> <bdi><ReportText text={value ?? ''} {images} /></bdi></span>{/each}
          </p>
          <div class="sides">
            {#each question.answers as answer, index (index)}
              {@const run = task.runs[index]!}
              {#if answer}<ComparedText name={runs[run]!.label} {answer} verdict={answer.has_verdict ? 'leading' : null} />
              {:else}<p class="second small-text"><strong dir="auto">{runs[run]!.label}</strong> has no answer to this question.</p>{/if}
            {/each}
          </div>
        </li>
      {/each}
    </ul>
    {#if listed.length === 0}<Empty says="No question matches." />{/if}
    <p class="row small-text">
      <span class="second" role="status">Showing {count(Math.min(limit, listed.length))} of {counted(listed.length, 'question')}</span>
      {#if limit < listed.length}<button class="small" onclick={() => (limit += 4 * kPageSize)}>Show more</button>{/if}
    </p>
  {:else}<Empty says="This report has no answers." />{/if}
</section>

<style>
  h2 { margin-bottom: 0 }
  input.grow { max-width: 24rem }
  button[aria-pressed='true'] { border-color: var(--link); background: var(--selected); font-weight: 600 }
  li { padding-block: 0.75rem; border-top: 1px solid var(--hairline) }
  summary { cursor: pointer; padding-block: 0.25rem }
  .question { white-space: pre-wrap }
  .facts { display: flex; flex-wrap: wrap; gap: 0 1.25rem }
  .sides { display: grid; grid-template-columns: repeat(auto-fit, minmax(min(16rem, 100%), 1fr)); gap: 0.5rem 1.5rem; align-items: start }
</style>
