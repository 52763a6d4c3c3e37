<script lang="ts">
  // Jobs as a list that is read on a phone as on a wide screen: a state, a model, what it does or why not.
  import type { Schemas } from '../../lib/api.ts';
  import { counted } from '../../lib/format.ts';
  import { checkpoint_label, gguf_file, with_options } from '../../lib/model_options.ts';
  import { session } from '../../lib/session.svelte.ts';
  import { task_names } from '../../lib/task_tree.ts';
  import { about, span } from '../../lib/time.ts';
  import { because, kJobWords, part_asked, run_path } from '../../lib/words.ts';
  import Definition from '../display/Definition.svelte';
  import { progress_words } from './activity.ts';
  import Progress from '../display/Progress.svelte';
  import Shape from '../display/Shape.svelte';
  import When from '../display/When.svelte';
  import NotesButton from '../scores/NotesButton.svelte';
  import { place_words } from './queue.ts';
  import { listed_scores } from './listed_scores.ts';
  // `of_one`: all are of the same model, and are told apart by their tasks and its commits.
  let { jobs, brief = false, of_one = false }: { jobs: Schemas['Job'][]; brief?: boolean; of_one?: boolean } = $props();

  const kMaxScores = 4;
  const by_width = $derived(jobs.some((job) => job.by) ? 'minmax(0, 8rem)' : '0px');  // Who is signed out hears no names.

  function took(job: Schemas['Job']): string {
    return job.ended_at_ms === null ? '' : span((job.ended_at_ms - job.accepted_at_ms) / 1000);
  }
  const asked = (job: Schemas['Job']) => `${task_names(job, 1)}${part_asked(job)}`;
  const subject = (job: Schemas['Job']) => with_options(of_one ? asked(job) : checkpoint_label(job.model), job.model);
  // Those wanted; of a run that is done, how many the item with the fewest has.
  function votes(job: Schemas['Job']): string {
    const least = Math.min(job.votes_wanted, ...[...job.scores, ...(job.upload_scores ?? [])].map((value) => value.votes));
    return job.trusted_alone ? 'trusted' : job.adaptive ? 'auto' : least < job.votes_wanted ? `${least} of ${job.votes_wanted}` : String(job.votes_wanted);
  }
</script>

<!-- Where there is no column that says when. -->
{#snippet ended(job: Schemas['Job'], before: string)}{#if job.ended_at_ms !== null}<span class="ended">{before}<When ms={job.ended_at_ms} /></span>{/if}{/snippet}

{#if !brief}
  <div class="head small-text" style:--by={by_width}>
    <span></span>
    <span><Definition term="model" text="Model" /></span><span><Definition term="progress" text="Progress" /></span><span><Definition term="votes" text="Votes" /></span>
    <span><Definition term="accepted" text="Submitted" /></span>{#if by_width !== '0px'}<span><Definition term="by" text="User" /></span>{/if}
  </div>
{/if}
<ul class={['plain-list', brief && 'brief']} style:--by={by_width}>
  {#each jobs as job (job.job + '.' + job.run)}
    <li>
      <span class="shape"><Shape of={job.unfinished === 'running' ? 'running' : job.state} /></span>
      <div class="what">
        <a class="cut name" href={run_path(job.job, job.run)} title={job.name ?? with_options(of_one ? task_names(job, 20) : checkpoint_label(job.model), job.model)} dir="auto" data-row>{job.name ?? subject(job)}</a>
        {#if job.name !== undefined}<span class="second cut tasks" dir="auto">{subject(job)}</span>{/if}
        {#if of_one}<span class="second tasks mono">@{job.model.commit.slice(0, 8)}{checkpoint_label(job.model).endsWith(`@${job.model.revision}`) ? ` (${job.model.revision})` : ''} {gguf_file(job.model)}</span>
        {:else}<span class="second cut tasks" title={task_names(job, 20)}>{asked(job)}</span>{/if}
        {#if job.by}<span class="second cut tasks submitter">by <bdi>{job.by.name}</bdi></span>{/if}
        {#if job.private}<span class="second small-text">private</span>{/if}
      </div>
      <div class="how">
        {#if job.state === 'running' && job.open}
          <span class="small-text">Open: {counted(job.settled, 'item')} answered</span>
        {:else if job.state === 'running'}
          <Progress settled={job.settled} answered={job.activity?.answered} total={job.total} label={progress_words(job)} />
          <span class="row apart small-text"><span>{progress_words(job)}</span><span class="second">{job.seconds_left === null ? '' : about(job.seconds_left)}</span></span>
        {:else if job.state === 'done'}
          {@const all = listed_scores(job, session.is_local)}
          {@const shown = all.slice(0, kMaxScores)}
          {@const more = all.length - shown.length + (job.more_scores ?? 0)}
          {@const labels = new Set(shown.map((one) => one.label))}
          {#each shown as one, index (index)}
            <span class="scores small-text">
              <span>{#if all.length > 1 || job.reported_metrics}<bdi class="second">{one.task}</bdi>{/if} <bdi class="second">{one.metric}</bdi>&nbsp;<strong>{one.text}</strong></span>
              {#if one.by_lm_eval}<span><bdi class="second">{one.by_lm_eval.metric}</bdi>&nbsp;<span class="second">{one.by_lm_eval.text}</span></span>{/if}
              {#if labels.size > 1 && one.label !== ''}<span class="second">{one.label}</span>{/if}
            </span>
          {/each}
          <span class="scores small-text">
            {#if labels.size === 1 && !labels.has('')}<span class="second strong">{shown[0]?.label}</span>{/if}
            {#if more > 0}<a href={run_path(job.job, job.run)}>{counted(more, 'more score')}</a>{/if}
            <NotesButton warns={[...job.scores, ...(job.upload_scores ?? [])].some((one) => one.has_warnings)} notes={[...new Set(shown.flatMap((one) => one.notes))]} about={checkpoint_label(job.model)} />
            <span class="second">done in {took(job)}{@render ended(job, ', ')}</span>
          </span>
        {:else}
          <span class="small-text sentence"><span class="strong">{job.unfinished ?? kJobWords[job.state]}</span><span class="second">{@render ended(job, ' ')}{job.state !== 'waiting' || job.queue_place === undefined ? because(job) : `: ${place_words(job.queue_place)}`}</span></span>
        {/if}
      </div>
      {#if !brief}
        <span class="small-text second votes"><span class="visually-hidden">votes: </span>{votes(job)}</span>
        <span class="small-text second when"><When ms={job.accepted_at_ms} /></span>
        <span class="small-text second cut by" dir="auto" title={job.by?.name}>{job.by?.name ?? ''}</span>
      {/if}
    </li>
  {/each}
</ul>

<style>
  li, .head { display: grid; grid-template-columns: 0.9rem minmax(0, 5fr) minmax(0, 6fr) 3.5rem 8.5rem var(--by); gap: 0.25rem 0.75rem; align-items: center; padding: 0.5rem 0; border-bottom: 1px solid var(--hairline) }
  li { min-height: 3rem }
  .head { color: var(--text-2); font-weight: 600; padding-top: 0 }
  li:last-child { border-bottom: 0 }
  .brief li { grid-template-columns: 0.9rem minmax(0, 5fr) minmax(0, 6fr) }
  .what { display: flex; flex-direction: column; min-width: 0 }
  .tasks { font-size: var(--size-13) }
  .how { min-width: 0; display: flex; flex-direction: column; gap: 0.2rem }
  .scores { display: flex; flex-wrap: wrap; gap: 0 1rem }
  .sentence { display: -webkit-box; -webkit-box-orient: vertical; -webkit-line-clamp: 2; line-clamp: 2; overflow: hidden }
  /* In its own direction, and in its column's place. */
  .by { text-align: left }
  .name { max-width: 100%; justify-self: start }
  .name:focus-visible { white-space: normal }
  .ended, .submitter { display: none }
  .brief .submitter { display: block }
  .brief .ended { display: inline }
  @media (max-width: 1023px) {
    li { grid-template-columns: 0.9rem minmax(0, 1fr) minmax(0, 1fr); }
    .head, .votes, .when, .by { display: none }
    .ended { display: inline }
    .submitter { display: block }
  }
  @media (max-width: 639px) {
    li, .brief li { grid-template-columns: 0.9rem minmax(0, 1fr); align-items: start }
    .shape { padding-top: 0.1rem }
    .how { grid-column: 2 }
  }
</style>
