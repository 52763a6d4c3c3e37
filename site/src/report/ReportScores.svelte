<script lang="ts">
  // The ranking of one task: each run's score, and its paired difference from the baseline.
  import { count, kNone, range, score, signed } from '../lib/format.ts';
  import { axis_of } from '../lib/scale.ts';
  import AxisLine from '../parts/scores/AxisLine.svelte';
  import Interval from '../parts/scores/Interval.svelte';
  import { letter_of, type Run, type TaskScores } from './data.ts';
  let { scores, runs }: { scores: TaskScores; runs: Run[] } = $props();

  const rows = $derived(scores.rows);
  const axis = $derived(axis_of(rows.flatMap((row) => [row.value ?? NaN, row.interval?.low ?? NaN, row.interval?.high ?? NaN])));
  const around_zero = $derived(axis_of([0, ...rows.flatMap((row) => [row.difference ?? 0, row.difference_interval?.low ?? 0, row.difference_interval?.high ?? 0])]));
  const is_paired = $derived(rows.some((row) => row.difference !== null)), has_flips = $derived(rows.some((row) => row.flipped !== null));
</script>

<section class="card">
  <h2><bdi>{scores.task}</bdi> <span class="second metric">{scores.metric}{scores.higher_is_better ? '' : ', lower is better'}</span></h2>
  <table class="table">
    <thead>
      <tr>
        <th scope="col">Run</th><th scope="col" class="right wide">Items</th><th scope="col" class="right">Score</th>
        <th scope="col" class="plot"><span class="visually-hidden">Interval of the score</span><AxisLine {axis} /></th>
        {#if is_paired}
          <th scope="col" class="right">Difference</th>
          <th scope="col" class="plot"><span class="visually-hidden">Interval of the difference</span><AxisLine axis={around_zero} /></th>
        {/if}
        {#if has_flips}<th scope="col" class="right wide">Flipped</th>{/if}
      </tr>
    </thead>
    <tbody>
      {#each rows as row (row.run)}
        {@const run = runs[row.run]!}
        <tr>
          <th scope="row">
            <strong>{letter_of(row.run)}</strong> <bdi>{run.label}</bdi>
            {#if run.label !== run.model}<bdi class="caption">{run.model}</bdi>{/if}
            {#if row.variant !== ''}<span class="below second" dir="auto">{row.variant}</span>{/if}
          </th>
          <td class="right wide">{count(row.n)}</td>
          <td class="right"><strong>{score(row.value)}</strong>{#if row.interval}<span class="below caption">{range(row.interval.low, row.interval.high)}</span>{/if}</td>
          <td class="plot"><Interval {axis} value={row.value} interval={row.interval} /></td>
          {#if is_paired}
            <td class="right">
              {#if row.difference === null}<span class="second">{row.is_baseline ? 'baseline' : kNone}</span>{:else}<strong>{signed(row.difference, 4)}</strong>{/if}
              {#if row.difference_interval}<span class="below caption">{signed(row.difference_interval.low, 3)} to {signed(row.difference_interval.high, 3)}</span>{/if}
            </td>
            <td class="plot"><Interval axis={around_zero} value={row.difference} interval={row.difference_interval} zero /></td>
          {/if}
          {#if has_flips}<td class="right wide">{row.flipped === null ? '' : `${(100 * row.flipped).toFixed(1)}%`}</td>{/if}
        </tr>
      {/each}
    </tbody>
  </table>
  {#if is_paired}<p class="caption">Differences are paired question by question. One whose interval crosses the vertical line may be chance.{has_flips ? ' Flipped: the share of answers that went from right to wrong, or from wrong to right.' : ''}</p>{/if}
</section>

<style>
  .metric { font-weight: 400 }
  .table tbody th { white-space: normal; font-weight: 400; color: var(--text) }
  .table tbody :is(th, td) { vertical-align: middle }
  .table tbody tr:last-child th { border-bottom: 0 }
  .table .plot { width: 22%; padding-inline: 0.75rem 1.25rem }
  .below { display: block }
  p { margin-top: 0.5rem }
  @media (max-width: 639px) { .wide, .plot { display: none } }
</style>
