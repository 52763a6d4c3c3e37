<script lang="ts">
  // The metrics that the submitter of an upload computed. They get no interval, rank or link to the leaderboard.
  import type { Schemas } from '../../lib/api.ts';
  import { count } from '../../lib/format.ts';
  import { score_text } from '../../lib/score_unit.ts';
  import When from '../display/When.svelte';
  import ExactScores from './ExactScores.svelte';
  let { report, by }: { report: Schemas['Report']; by: Schemas['UserRef'] | null } = $props();

  const kFirst = 20;
  let shows_all = $state(false);
</script>

<section class="card stack tight" aria-labelledby="reported-title">
  <h2 id="reported-title">Metrics reported by <bdi>{by?.name ?? 'the submitter'}</bdi>, not checked</h2>
  <p class="second small-text">{#if report.source !== ''}Source: <bdi>{report.source}</bdi>.{/if} The pool computed the model’s answers, but not these numbers. Reported <When ms={report.at_ms} />.</p>
  <table class="table">
    <thead><tr><th>Task</th><th>Metric</th><th class="right">Value</th></tr></thead>
    <tbody>
      {#each shows_all ? report.metrics : report.metrics.slice(0, kFirst) as one, index (index)}
        <tr>
          <td dir="auto">{one.task}</td>
          <td dir="auto">{one.metric}{one.filter === 'none' ? '' : `, ${one.filter}`}{#if one.higher_is_better === false}&nbsp;<span class="second" title="Lower is better">↓</span>{/if}</td>
          <td class="right">{score_text(one, one.value)}</td>
        </tr>
      {/each}
    </tbody>
  </table>
  {#if report.metrics.length > kFirst}<p><button class="small" aria-expanded={shows_all} onclick={() => (shows_all = !shows_all)}>{shows_all ? `Show the first ${kFirst}` : `Show all ${count(report.metrics.length)}`}</button></p>{/if}
  <ExactScores scores={report.metrics} />
</section>

<style>
  h2 { margin: 0 }
</style>
