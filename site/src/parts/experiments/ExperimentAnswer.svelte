<script lang="ts">
  // An experiment's results in the form that fits it: one model's scores, or the summary of several.
  import { GET, type Schemas } from '../../lib/api.ts';
  import { resource } from '../../lib/resource.svelte.ts';
  import { place } from '../../lib/router.svelte.ts';
  import { changed_path } from '../scores/comparison.ts';
  import { verdict_of } from '../scores/verdict.ts';
  import ExperimentSummary from '../summary/ExperimentSummary.svelte';
  import RankingCard from './RankingCard.svelte';
  import { runs_by_task } from './experiment_scores.ts';
  import TaskScores from './TaskScores.svelte';
  import TrainingPlot from './TrainingPlot.svelte';
  import { other_trainings } from './trainings.ts';
  let { experiment }: { experiment: Schemas['ExperimentDetail'] } = $props();

  const is_training = $derived(experiment.trainings.length > 0);
  const scored = $derived(runs_by_task(experiment, (column) => column.metric !== '' && !column.measures_divergence));
  const divergences = $derived(runs_by_task(experiment, (column) => column.measures_divergence));
  const version = $derived(experiment.rows.flatMap(({ runs }) => runs.map(({ state, run }) => `${state}${run}`)).join());
  let shows_ranking = $state(place.query.has('rank'));

  const verdict = $derived(verdict_of(place.query));
  const checkpoints = resource((signal) => GET('/checkpoints', { params: { query: { verdict } }, signal }), { when: () => is_training });
  const trainings = $derived([...experiment.trainings, ...other_trainings(experiment.trainings, checkpoints.data?.trainings ?? [])]);
</script>

{#if experiment.rows.length === 1 && experiment.columns.length > 0}
  <ExperimentSummary id={experiment.id} {version}>
    {#snippet ungrouped()}<TaskScores columns={experiment.columns} cells={experiment.rows[0]!.cells} />{/snippet}
  </ExperimentSummary>
{:else if experiment.columns.length > 0}
  {#if is_training}<TrainingPlot {trainings} />{/if}
  <ExperimentSummary id={experiment.id} {version} />
  {#each runs_by_task(experiment, (column) => column.metric === '') as { task, runs } (task)}
    <p class="card row">
      <span><bdi class="strong">{task}</bdi> has no score. Read the answers of <bdi>{runs[0]!.label}</bdi> beside those of</span>
      {#each runs.slice(1) as run (run.word)}<a href={changed_path(runs[0]!, run, task)} dir="auto">{run.label}</a>{/each}
    </p>
  {/each}
  {#if divergences.length > 0 || (shows_ranking && scored.length > 0)}<RankingCard tasks={[...divergences, ...scored]} />
  {:else if scored.length > 0}<p class="no-print"><button class="small" onclick={() => (shows_ranking = true)}>Rank by one task</button></p>{/if}
{/if}
{#if !experiment.is_complete}<p class="caption">This page has the first run and the latest ones, up to 1,000 runs and 256 kinds of score. <code>muster results</code> has all.</p>{/if}
