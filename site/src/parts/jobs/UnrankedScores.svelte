<script lang="ts">
  // The scores of a model's runs that the leaderboard leaves out: own files, reported, private and partial runs.
  import type { Schemas } from '../../lib/api.ts';
  import { counted } from '../../lib/format.ts';
  import { session } from '../../lib/session.svelte.ts';
  import { run_path } from '../../lib/words.ts';
  import Underscored from '../display/Underscored.svelte';
  import When from '../display/When.svelte';
  import NotesButton from '../scores/NotesButton.svelte';
  import { listed_scores } from './listed_scores.ts';
  let { jobs }: { jobs: Schemas['Job'][] } = $props();

  const kFirst = 20;
  let shows_all = $state(false);
  const rows = $derived(jobs.flatMap((job) => listed_scores(job).filter((one) => one.label !== '').map((one) => ({ job, one }))));
  const more = $derived(jobs.reduce((sum, job) => sum + (job.more_scores ?? 0), 0));
</script>

{#if rows.length > 0}
  <section class="card stack tight" aria-labelledby="unranked-title">
    <h2 id="unranked-title">Scores that are not ranked</h2>
    <p class="second small-text">These are from the latest runs. {#if !session.is_local}An uploaded task has the submitter’s own questions, whatever it is called. The pool has not checked reported scores.{/if}</p>
    <ul class="plain-list">
      {#each shows_all ? rows : rows.slice(0, kFirst) as { job, one }, index (index)}
        <li>
          <span class="about">
            <span><a href={run_path(job.job, job.run)} dir="auto"><Underscored text={one.task} /></a> <NotesButton notes={one.notes} about={one.task} /></span>
            <span class="second small-text" dir="auto">{[one.settings, job.model.options ?? ''].filter((part) => part !== '').join(', ')}</span>
          </span>
          <span><bdi class="second small-text">{one.metric}</bdi>&nbsp;<strong>{one.text}</strong></span>
          <span>{#if one.by_lm_eval}<bdi class="second small-text">{one.by_lm_eval.metric}</bdi>&nbsp;<span class="second">{one.by_lm_eval.text}</span>{/if}</span>
          <span class="second small-text">{session.is_local ? one.label.replace('uploaded', 'own questions') : one.label}{#if job.ended_at_ms !== null}, <When ms={job.ended_at_ms} />{/if}</span>
        </li>
      {/each}
    </ul>
    {#if rows.length > kFirst && !shows_all}<p><button class="small" onclick={() => { shows_all = true; }}>Show all {counted(rows.length, 'score')}</button></p>
    {:else if more > 0}<p class="second small-text">The runs’ pages have {counted(more, 'more score')}.</p>{/if}
  </section>
{/if}

<style>
  h2 { margin: 0 }
  li { display: grid; grid-template-columns: repeat(4, minmax(0, 1fr)); gap: 0 0.75rem; align-items: baseline; padding-block: 0.5rem; border-bottom: 1px solid var(--hairline) }
  li:last-child { border-bottom: 0 }
  .about { display: flex; flex-direction: column }
  @media (max-width: 639px) { li { grid-template-columns: minmax(0, 1fr) } }
</style>
