<script lang="ts">
  // The scores that a run has so far, each group above its parts. The tasks within a group's score are shown on request.
  import type { Schemas } from '../../lib/api.ts';
  import { count } from '../../lib/format.ts';
  import { session } from '../../lib/session.svelte.ts';
  import { by_task, task_tree } from '../../lib/task_tree.ts';
  import LmEvalNote from '../scores/LmEvalNote.svelte';
  import Notes from '../scores/Notes.svelte';
  import ScoreTable from '../scores/ScoreTable.svelte';
  import ByTask from './ByTask.svelte';
  import ExactScores from './ExactScores.svelte';
  import Misses from './Misses.svelte';
  let { detail }: { detail: Schemas['JobDetail'] } = $props();

  let shows_all = $state(false);
  const groups = $derived(detail.partial?.groups ?? detail.groups ?? []);
  const scores_of = $derived(by_task([...(detail.partial?.scores ?? []), ...[...detail.task_details, ...groups].flatMap((one) => one.scores)]));
  const rows = $derived(task_tree(detail.tasks, groups).filter((row) => !detail.subset || scores_of.has(row.name) || row.children.length > 0).map((row) => ({ ...row, depth: row.ancestors.filter((group) => (scores_of.get(group) ?? []).length > 0).length })));
  const outer = $derived(rows.filter((row) => row.depth === 0 || row.children.length > 0));
  const scores = $derived((shows_all ? rows : outer).flatMap((row) => scores_of.get(row.name) ?? []));
  const incomplete = $derived(detail.partial?.incomplete ?? []);
  const reasons = $derived([...new Set(scores.flatMap((value) => value.not_ranked ?? []))]);
</script>

<ByTask rows={scores} label="Search scores by task">
  {#snippet children(shown)}<ScoreTable scores={shown} model={detail.model.name} depths={new Map(rows.map((row) => [row.name, row.depth]))} />{/snippet}
</ByTask>
{#if outer.length < rows.length}
  <p class="no-print"><button class="small" aria-expanded={shows_all} onclick={() => (shows_all = !shows_all)}>{shows_all ? 'Hide' : 'Show'} the {count(rows.length - outer.length)} tasks of the groups</button></p>
{/if}
{#if scores.length > 0}<ExactScores {scores} />{/if}
<Notes notes={detail.notes} />
{#if session.is_local && detail.uploaded}
  {#if detail.reported}<p class="second small-text"><strong>Reported scores.</strong> muster computed the model’s answers, and <bdi>{detail.report?.source || 'your program'}</bdi> scored them.</p>{/if}
{:else if detail.reported}
  <p class="second small-text"><strong>Reported scores.</strong> The pool computed the model’s answers, and the submitter scored {#if detail.report?.source}them with <bdi>{detail.report.source}</bdi>{:else}them{/if}. Such scores are not checked and never ranked.</p>
{:else if detail.uploaded}
  <p class="second small-text">{scores.length > 0 || incomplete.some((one) => one.metrics.length > 0) ? 'These scores use the submitter’s own questions and expected answers.' : 'The pool computes no scores for this job.'} Uploaded jobs are never ranked, whatever their tasks are called.</p>
{:else}
  {#each reasons as reason (reason)}<p class="second small-text">Not ranked: {reason}</p>{/each}
  {#if !detail.run_settings?.lm_eval_version}<LmEvalNote has_tiny_tasks={detail.tasks.some((task) => task.startsWith('tiny'))} />{/if}
{/if}
<Misses tasks={detail.task_details} />
