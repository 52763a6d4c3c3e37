<script lang="ts">
  // The page that `--html` writes.
  import type { Schemas } from '../lib/api.ts';
  import { counted } from '../lib/format.ts';
  import Logo from '../parts/frame/Logo.svelte';
  import ConfusionMatrix from '../parts/items/ConfusionMatrix.svelte';
  import { confusion_words } from '../parts/items/confusions.ts';
  import { group_words } from '../parts/items/groups.ts';
  import Notes from '../parts/scores/Notes.svelte';
  import RankingTable from '../parts/scores/RankingTable.svelte';
  import SweepPlot from '../parts/scores/SweepPlot.svelte';
  import SummaryPlot from '../parts/summary/SummaryPlot.svelte';
  import type { Line } from '../parts/summary/summary_lines.ts';
  import { type kFilters, passes, type ReportData, type Selection, type TaskAnswers } from './data.ts';
  import ReportAnswers from './ReportAnswers.svelte';
  import ReportComparison from './ReportComparison.svelte';
  import ReportRun from './ReportRun.svelte';
  let { data }: { data: ReportData } = $props();

  const labels = $derived([...new Set(data.runs.map((run) => run.label))]);
  const title = $derived(labels.length <= 2 ? labels.join(' and ') : `${labels[0]} and ${counted(labels.length - 1, 'other run')}`);
  const is_summarized = $derived(data.summary.tasks.some(({ group_by = [] }) => data.summary.models.length > 1 || group_by.length > 0));
  let task_name = $state(''), filter = $state<keyof typeof kFilters>('All'), summarized_task = $state<string | null>(null);
  let selection = $state.raw<Selection>(), chosen_cell = $state<number>();
  function open_answers({ row, grouping, group }: Line): void {
    // A group of tasks has its answers under its tasks' names.
    const own = data.answers.filter((one) => one.task === row.task);
    task_name = own.length > 0 ? row.task : '';
    const found = own[0]?.groups.find(({ column, key }) => column === grouping?.column && key === group?.key);
    selection = group && own[0] && { places: [], ...found, task: own[0], text: group_words({ group: group.key ?? group.value, group_by: grouping?.column ?? '' }) };
    chosen_cell = undefined;
    const has_changes = (own.length > 0 ? own : data.answers).some(({ questions }) => questions.some((one, place) => (selection?.places.includes(place) ?? true) && passes('Changed', one, place, selection)));
    filter = has_changes ? 'Changed' : 'All';
  }
  function open_cell(task: TaskAnswers, cell: Schemas['Confusion']): void {
    selection = { task, places: task.confusions?.[cell.cell]?.places ?? [], text: confusion_words(cell) };
    [task_name, filter, chosen_cell] = [task.task, 'All', cell.cell];
  }
</script>

<svelte:head><title>{title} · muster report</title></svelte:head>

{#snippet tasks()}
  {#each data.scores as ranked, index (index)}
    <section class="card stack tight">
      <h2 dir="auto">{ranked.task}</h2>
      <!-- A ranking's notes judge by the intervals, and only the summary says what is clear. -->
      <RankingTable ranked={{ ...ranked, notes: is_summarized ? [] : ranked.notes }}>
        {#snippet name(row)}
          {@const run = data.runs[row.index]!}
          <bdi>{run.label}</bdi>
          {#if run.label !== run.model}<bdi class="caption">{run.model}</bdi>{/if}
        {/snippet}
      </RankingTable>
    </section>
  {/each}
{/snippet}

<header class="frame"><Logo />muster report</header>
<main class="stack wide">
  <h1 dir="auto">{title}</h1>
  {#if is_summarized}<SummaryPlot summary={data.summary} answers={() => '#answers-title'} onopen={open_answers} task={summarized_task} ontask={(task) => (summarized_task = task)} />{/if}
  {#each data.answers as task, index (index)}
    {#if task.confusions}
      <section class="card stack tight">
        <h2>Confusion matrix of <bdi>{task.task}</bdi></h2>
        <ConfusionMatrix confusions={task.confusions} chosen={selection?.task === task ? chosen_cell : undefined} list="answers-title" answers={() => '#answers-title'} onopen={(cell) => open_cell(task, cell)} />
      </section>
    {/if}
  {/each}
  <Notes notes={[...(is_summarized ? [] : data.summary.warnings), ...data.warnings]} title="Warnings" />
  {#if data.gate !== ''}<pre class="card text-block" dir="auto">{data.gate}</pre>{/if}
  {#if is_summarized}<details open={data.scores.length > data.summary.tasks.length}><summary>Each task in detail</summary><div class="stack wide">{@render tasks()}</div></details>
  {:else}{@render tasks()}{/if}
  {#if data.comparisons.length > 0}
    <details>
      <summary>Statistics</summary>
      <div class="stack wide">
        <p>A is <bdi>{data.runs[0]!.label}</bdi>, and B is <bdi>{data.runs[1]!.label}</bdi>.</p>
        {#each data.comparisons as comparison, index (index)}<ReportComparison {comparison} />{/each}
      </div>
    </details>
  {/if}
  {#each data.series as series, index (index)}
    <section class="card stack tight"><h2><bdi>{series.task}</bdi> over training</h2>{#if series.settings_label}<p class="second small-text" dir="auto">{series.settings_label}</p>{/if}<SweepPlot {series} marked={null} has_notes={false} /></section>
  {/each}
  <section class="card" aria-labelledby="runs-title">
    <h2 id="runs-title">Runs and their settings</h2>
    {#each data.runs as run, index (index)}<ReportRun {run} />{/each}
  </section>
  <ReportAnswers bind:task_name bind:filter bind:selection {data} />
</main>
<footer class="caption">Written by muster {data.version}. Intervals are 95% confidence intervals.</footer>

<style>
  main, footer { max-width: 85rem; margin-inline: auto; padding: 1.5rem }
  summary { cursor: pointer; padding-block: 0.25rem }
  footer { padding-top: 0 }
  @media (max-width: 639px) { main, footer { padding-inline: 1rem } }
</style>
