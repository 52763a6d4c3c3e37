<script lang="ts">
  // The runs of an experiment that have no score: those in progress, and those that are missing.
  import type { Schemas } from '../../lib/api.ts';
  import { count } from '../../lib/format.ts';
  import { because, run_path } from '../../lib/words.ts';
  import Shape from '../display/Shape.svelte';
  import { entry_names } from './experiment_scores.ts';
  import { is_in_progress, shape_of, state_words } from './experiment_words.ts';
  let { experiment }: { experiment: Schemas['ExperimentDetail'] } = $props();
  type Run = Schemas['ExperimentRun'];

  const kFirstRuns = 4;
  let shows_all = $state(false);
  const all = $derived(experiment.rows.flatMap((row) => row.runs.flatMap((run) => (row.cells.some((cell) => cell.job === run.job) ? [] : [{
    run, label: entry_names(row, experiment).label + (row.runs.length > 1 ? ', some tasks' : ''),
  }]))));
  function words_of(run: Run): string {
    const { state, reason = '' } = run;
    if (state === 'done') return 'done, without a score in this table';
    return state_words(run) + (state === 'removed' || state === 'unsubmitted' || shape_of(run) === 'running' ? '' : because({ state, reason }));
  }
  const is_lost = (run: Run) => !is_in_progress(run) && run.state !== 'done';
</script>

{#if all.length > 0}
  <section class="card stack tight small-text" aria-labelledby="open-title">
    <p>
      <strong id="open-title">{count(all.length)} of {count(experiment.run_count)} {experiment.run_count === 1 ? 'run' : 'runs'} {all.length === 1 ? 'has' : 'have'} no score.</strong>
      {#if all.some(({ run }) => is_lost(run))}<span class="second">Unless the command is still running, repeat it to complete the experiment.</span>{/if}
    </p>
    <ul class="plain-list">
      {#each shows_all ? all : all.slice(0, kFirstRuns) as { run, label }, index (index)}
        <li>
          <Shape of={shape_of(run)} />
          {#if run.job !== undefined && run.run !== undefined}<a href={run_path(run.job, run.run)} dir="auto">{label}</a>{:else}<bdi>{label}</bdi>{/if}
          <span class="second" dir="auto">{words_of(run)}</span>
        </li>
      {/each}
    </ul>
    {#if !shows_all && all.length > kFirstRuns}<p><button class="small" onclick={() => (shows_all = true)}>Show all {count(all.length)}</button></p>{/if}
  </section>
{/if}

<style>
  section { padding-block: 0.75rem; border-left: 3px solid var(--waiting) }
  li { padding-block: 0.2rem; display: -webkit-box; -webkit-box-orient: vertical; -webkit-line-clamp: 3; line-clamp: 3; overflow: hidden }
  a, bdi { margin-inline: 0.15rem 0.35rem }
</style>
