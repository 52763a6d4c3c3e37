<script lang="ts">
  // What `muster compare --verbose` has found for one task.
  import { count, signed } from '../lib/format.ts';
  import { axis_of } from '../lib/scale.ts';
  import AxisLine from '../parts/scores/AxisLine.svelte';
  import Interval from '../parts/scores/Interval.svelte';
  import Notes from '../parts/scores/Notes.svelte';
  import type { Comparison } from './data.ts';
  let { comparison }: { comparison: Comparison } = $props();

  const { difference, interval, counts } = $derived(comparison);
  const axis = $derived(axis_of([0, difference ?? 0, interval?.low ?? 0, interval?.high ?? 0]));
</script>

<section class="card stack tight">
  <h2 dir="auto">{comparison.task}</h2>
  <p dir="auto">{comparison.sentence}</p>
  {#if comparison.settings_difference !== ''}<p class="second" dir="auto">{comparison.settings_difference}</p>{/if}
  {#if difference !== null}
    <div class="line">
      <p><strong>B − A {signed(difference, 4)}</strong>{#if interval}<span class="second">, {signed(interval.low, 4)} to {signed(interval.high, 4)}</span>{/if}</p>
      <div><AxisLine {axis} most={5} /><Interval {axis} value={difference} {interval} zero /></div>
    </div>
    <p class="second small-text">
      {comparison.by_loglikelihood ? 'In nats of log-likelihood per item.' : `By ${comparison.metric}.`}
      {#if counts}Both right: {count(counts.both_right)}. Only A: {count(counts.only_a)}. Only B: {count(counts.only_b)}. Both wrong: {count(counts.both_wrong)}.{/if}
    </p>
  {/if}
  <Notes notes={comparison.notes} />
</section>

<style>
  .line { display: grid; grid-template-columns: 20rem minmax(0, 1fr); gap: 0.5rem 1rem; align-items: end }
  @media (max-width: 639px) { .line { grid-template-columns: minmax(0, 1fr) } }
</style>
