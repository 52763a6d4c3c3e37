<script lang="ts">
  // The ranking of one task, in the viewer and in a report: each run's score, and its paired difference from the baseline.
  import type { Snippet } from 'svelte';
  import type { Schemas } from '../../lib/api.ts';
  import { count, decimal_bytes, kNone, range, score, signed } from '../../lib/format.ts';
  import { axis_of } from '../../lib/scale.ts';
  import AxisLine from './AxisLine.svelte';
  import { nats } from './divergence.ts';
  import DivergencePlot from './DivergencePlot.svelte';
  import Interval from './Interval.svelte';
  // `name` shows the run of a row.
  let { ranked, name }: { ranked: Schemas['RankedTask']; name: Snippet<[Schemas['RankedRow']]> } = $props();

  const rows = $derived(ranked.rows);
  const axis = $derived(axis_of(rows.flatMap((row) => [row.value ?? NaN, row.interval?.low ?? NaN, row.interval?.high ?? NaN])));
  const around_zero = $derived(axis_of([0, ...rows.flatMap((row) => [row.difference ?? 0, row.difference_interval?.low ?? 0, row.difference_interval?.high ?? 0])]));
  const has = (key: keyof Schemas['RankedRow']) => rows.some((row) => row[key] !== null);
  const percent = (share: number | null) => (share === null ? '' : `${(100 * share).toFixed(1)}%`);
  const counts_differ = $derived(rows.some((row) => row.n !== rows[0]!.n));
  // The divergence takes the place of the score and its difference.
  const is_kl = $derived(rows.some((row) => row.divergence !== undefined));
  const tokens = $derived(rows.find((row) => row.divergence)?.divergence?.tokens);
</script>

<table class="table">
  <caption class="second small-text">{#if is_kl}By KL divergence, in nats per token{tokens === undefined ? '' : `, on ${count(tokens)} tokens`}{:else}By <bdi>{ranked.metric}</bdi>{ranked.higher_is_better ? '' : ' (lower is better)'}{counts_differ ? '' : `, on ${count(rows[0]!.n)} ${rows[0]!.n === 1 ? 'item' : 'items'}`}{/if}</caption>
  <thead>
    <tr>
      <th scope="col">Run</th>
      {#if has('bytes')}<th scope="col" class="right wide">Size</th>{/if}
      {#if counts_differ}<th scope="col" class="right wide">Items</th>{/if}
      {#if is_kl}
        <th scope="col" class="right">KL</th>
        <th scope="col" class="right">Same top token</th>
      {:else}
        <th scope="col" class="right">Score</th>
        <th scope="col" class="plot"><span class="visually-hidden">Interval of the score</span><AxisLine {axis} /></th>
        {#if has('difference')}
          <th scope="col" class="right">Difference</th>
          <th scope="col" class="plot"><span class="visually-hidden">Interval of the difference</span><AxisLine axis={around_zero} /></th>
        {/if}
      {/if}
      {#if has('flipped')}<th scope="col" class="right wide">Flipped</th>{/if}
      {#if has('changed')}<th scope="col" class="right wide">Changed</th>{/if}
    </tr>
  </thead>
  <tbody>
    {#each rows as row (row.index)}
      <tr>
        <th scope="row">{@render name(row)}{#if row.variant !== ''}<span class="below second" dir="auto">{#each row.variant.split(/(?<==)/) as part, i (i)}{part}<wbr />{/each}</span>{/if}</th>
        {#if has('bytes')}<td class="right wide">{row.bytes === null ? '' : decimal_bytes(row.bytes)}</td>{/if}
        {#if counts_differ}<td class="right wide">{count(row.n)}</td>{/if}
        {#if is_kl}
          <td class="right">
            {#if row.divergence}<strong>{row.divergence.is_lower_bound ? '≥ ' : ''}{nats(row.divergence.value)}</strong>{:else}<span class="second">{row.is_baseline ? 'baseline' : kNone}</span>{/if}
            {#if row.divergence?.interval}<span class="below caption">{nats(row.divergence.interval.low)} to {nats(row.divergence.interval.high)}</span>{/if}
          </td>
          <td class="right">{percent(row.divergence?.same_top_token ?? null)}</td>
        {:else}
          <td class="right"><strong>{score(row.value)}</strong>{#if row.interval}<span class="below caption">{range(row.interval.low, row.interval.high)}</span>{/if}</td>
          <td class="plot"><Interval {axis} value={row.value} interval={row.interval} /></td>
          {#if has('difference')}
            <td class="right">
              {#if row.difference === null}<span class="second">{row.is_baseline ? 'baseline' : kNone}</span>{:else}<strong>{signed(row.difference, 4)}</strong>{/if}
              {#if row.difference_interval}<span class="below caption">{signed(row.difference_interval.low, 3)} to {signed(row.difference_interval.high, 3)}</span>{/if}
            </td>
            <td class="plot"><Interval axis={around_zero} value={row.difference} interval={row.difference_interval} zero /></td>
          {/if}
        {/if}
        {#if has('flipped')}<td class="right wide">{percent(row.flipped)}</td>{/if}
        {#if has('changed')}<td class="right wide">{percent(row.changed)}</td>{/if}
      </tr>
    {/each}
  </tbody>
</table>
{#each ranked.notes as note, index (index)}<p dir="auto">{note}</p>{/each}
{#if is_kl}
  <DivergencePlot {rows} />
{:else if has('difference')}
  <p class="caption">
    Differences are paired question by question. One whose interval includes 0 may be chance.
    {#if has('flipped')}<span class="wide">Flipped: the share of answers that went from right to wrong, or from wrong to right.</span>{/if}
    {#if has('changed')}<span class="wide">Changed: the share with another text.</span>{/if}
  </p>
{/if}

<style>
  caption { text-align: left }
  .table tbody th { white-space: normal; font-weight: 400; color: var(--text) }
  .table tbody :is(th, td) { vertical-align: middle }
  .table tbody tr:last-child th { border-bottom: 0 }
  .table .plot { width: 20%; padding-inline: 0.75rem 1.25rem }
  .below { display: block }
  @media (max-width: 899px) { .plot { display: none } }
  @media (max-width: 639px) { .wide { display: none } .table td .below, .table thead th { white-space: normal } }
</style>
