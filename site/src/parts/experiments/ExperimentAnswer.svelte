<script lang="ts">
  // An experiment's results in the form that fits it: a model's scores, a training's curve, or a table and a ranking.
  import { GET, type Schemas } from '../../lib/api.ts';
  import { resource } from '../../lib/resource.svelte.ts';
  import { place } from '../../lib/router.svelte.ts';
  import { verdict_of } from '../scores/verdict.ts';
  import { kMaxRankedRuns } from './divergences.svelte.ts';
  import RankingCard from './RankingCard.svelte';
  import { experiment_grid, rankable_tasks } from './score_grid.ts';
  import ScoreGrid from './ScoreGrid.svelte';
  import TaskScores from './TaskScores.svelte';
  import TrainingPlot from './TrainingPlot.svelte';
  import { other_trainings } from './trainings.ts';
  let { experiment }: { experiment: Schemas['ExperimentDetail'] } = $props();

  const grid = $derived(experiment_grid(experiment));
  const is_training = $derived(experiment.trainings.length > 0);
  const rankable = $derived(is_training ? [] : rankable_tasks(grid));
  let ranking_failed = $state(false);
  const ranking_has_all = $derived(!ranking_failed && grid.columns.length === 1 && rankable[0]?.runs.length === grid.rows.length && grid.rows.length <= kMaxRankedRuns);

  const verdict = $derived(verdict_of(place.query));
  const checkpoints = resource((signal) => GET('/checkpoints', { params: { query: { verdict } }, signal }), { when: () => is_training });
  const trainings = $derived([...experiment.trainings, ...other_trainings(experiment.trainings, checkpoints.data?.trainings ?? [])]);
</script>

{#if experiment.rows.length === 1 && grid.rows.length === 1}
  <TaskScores columns={experiment.columns} cells={experiment.rows[0]!.cells} />
{:else if grid.rows.length > 0}
  {#if is_training}<TrainingPlot {trainings} />{/if}
  {#if !ranking_has_all}<ScoreGrid {grid} heading={is_training ? 'Checkpoint' : experiment.model_count === 1 ? 'Variant' : 'Model'} ranks={rankable.length === 0} />{/if}
  {#if rankable.length > 0}<RankingCard tasks={rankable} onfailure={() => (ranking_failed = true)} />{/if}
{/if}
{#if !experiment.is_complete}<p class="caption">This page has the first run and the latest ones, up to 1,000 runs and 256 kinds of score. <code>muster results</code> has all.</p>{/if}
