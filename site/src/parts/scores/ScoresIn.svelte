<script lang="ts">
  // The latest results: a model, a task, a score.
  import type { Schemas } from '../../lib/api.ts';
  import { count, counted } from '../../lib/format.ts';
  import { score_text, unit_of } from '../../lib/score_unit.ts';
  import { checkpoint_label, with_options } from '../../lib/model_options.ts';
  import { metric, run_path } from '../../lib/words.ts';
  import When from '../display/When.svelte';
  import NotesButton from './NotesButton.svelte';
  let { jobs }: { jobs: Schemas['Job'][] } = $props();
</script>

<ul class="plain-list">
  {#each jobs as job (job.job + job.run)}
    <li>
      <a class="cut" href={run_path(job.job, job.run)} title={with_options(checkpoint_label(job.model), job.model)} dir="auto">{with_options(checkpoint_label(job.model), job.model)}</a>
      {#if job.settings_label}<span class="caption cut" dir="auto" title={job.settings_label}>{job.settings_label}</span>{/if}
      {#each [...job.scores, ...(job.upload_scores ?? [])].slice(0, 3) as value (value.task + value.metric)}
        {@const own = value.muster_chrf ?? value.muster_acc}
        <span class="score"><span class="cut second">{value.task} {metric(value.metric)}{value.higher_is_better ? '' : ' ↓'}</span> <span class="no-wrap"><strong>{score_text(value, value.value)}</strong>{#if value.interval}{' '}<span class="second">({unit_of(value, value.value).range(value.interval)})</span>{/if}</span></span>
        {#if own}<span class="score"><span class="cut second">{value.task} {metric(own.metric, own.filter)}</span> <strong class="no-wrap">{score_text(own, own.value)}</strong></span>{/if}
        {#if value.n < value.documents}<span class="caption caveat">{value.subset ? 'random subset' : 'partial run'}: {count(value.n)} of {counted(value.documents, 'item')}</span>{/if}
        {#if value.votes < 2}<span class="caption caveat">{value.items_below > 0 && value.items_below < value.n ? 'partly' : 'not'} cross-checked</span>{/if}
        {#if value.notes}<span class="caveat"><NotesButton warns={value.has_warnings} notes={value.notes} about={value.task} /></span>{/if}
      {/each}
      {#if job.uploaded}<span class="caption caveat">own questions or an uploaded task</span>{/if}
      {#if job.ended_at_ms !== null}<span class="caption"><When ms={job.ended_at_ms} /></span>{/if}
    </li>
  {/each}
</ul>

<style>
  ul { display: flex; flex-direction: column; gap: 0.75rem }
  li { display: flex; flex-direction: column; gap: 0.1rem; min-width: 0; font-size: var(--size-13) }
  li > a { font-size: var(--size-15) }
  .score { display: flex; justify-content: space-between; gap: 1rem; min-width: 0 }
  .caveat { text-align: right }
</style>
