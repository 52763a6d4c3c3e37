<script lang="ts">
  // The ranking of one task, in the viewer and in a report: the columns that the program describes.
  import type { Snippet } from 'svelte';
  import type { Schemas } from '../../lib/api.ts';
  import { count, decimal_bytes, kNone } from '../../lib/format.ts';
  import { kOwnUnit, kPercent, type Unit, unit_of } from '../../lib/score_unit.ts';
  import { axis_of } from '../../lib/scale.ts';
  import AxisLine from './AxisLine.svelte';
  import { nats } from './divergence.ts';
  import DivergencePlot from './DivergencePlot.svelte';
  import Interval from './Interval.svelte';
  type Column = Schemas['RankedColumn'];
  // `name` shows the run of a row, and `rank` adds a column before it.
  type OfRow = Snippet<[Schemas['RankedRow']]>;
  let { ranked, name, rank }: { ranked: Schemas['RankedTask']; name: OfRow; rank?: OfRow } = $props();

  const rows = $derived(ranked.rows);
  const has_sizes = $derived(rows.some((row) => row.bytes !== null));
  const counts_differ = $derived(rows.some((row) => row.n !== rows[0]!.n));
  const unit = $derived(unit_of(ranked, ...rows.map((row) => row.value)));
  function writer_of({ key, format }: Column): { factor?: number; value: (value: number) => string; interval?: Unit['range'] } {
    if (format === 'share') return { value: kPercent.score };
    if (format === 'nats') return { value: nats, interval: ({ low, high }) => `${nats(low)} to ${nats(high)}` };
    const own = key === 'score' || key === 'difference' ? unit : kOwnUnit;
    return format === 'score' ? { factor: own.factor, value: own.score, interval: own.range } : { factor: own.factor, value: own.change, interval: own.change_range };
  }
  // Only the summary says which changes are clear, and the help of this column goes by the interval.
  const as_change = ({ key }: Column) => (key === 'difference' ? { title: 'Change', help: `Changes are ${unit.is_share ? 'in points, and ' : ''}paired question by question.` } : {});
  // Null for a column without a plot. That of a difference includes 0.
  function axis_of_column({ role, format, cells }: Column) {
    if (role === 'detail' || (format !== 'score' && format !== 'signed')) return null;
    return axis_of([format === 'signed' ? 0 : NaN, ...cells.flatMap((cell) => [cell.value ?? NaN, cell.interval?.low ?? NaN, cell.interval?.high ?? NaN])]);
  }
  const columns = $derived(ranked.columns.map((column) => ({ ...column, ...as_change(column), writer: writer_of(column), axis: axis_of_column(column), is_detail: column.role === 'detail' })));
</script>

<table class="table">
  <caption class="second small-text">By <bdi>{ranked.measure}</bdi>{counts_differ ? '' : `, on ${ranked.extent}`}</caption>
  <thead>
    <tr>
      {#if rank}<th scope="col" class="rank">Rank</th>{/if}
      <th scope="col">Run</th>
      {#if has_sizes}<th scope="col" class="right wide">Size</th>{/if}
      {#if counts_differ}<th scope="col" class="right wide">Items</th>{/if}
      {#each columns as { key, title, axis, writer, is_detail } (key)}
        <th scope="col" class="right" class:wide={is_detail}>{title}</th>
        {#if axis}<th scope="col" class="plot"><span class="visually-hidden">Interval of the {title.toLowerCase()}</span><AxisLine {axis} factor={writer.factor ?? 1} /></th>{/if}
      {/each}
    </tr>
  </thead>
  <tbody>
    {#each rows as row, place (row.index)}
      <tr>
        {#if rank}<td class="rank">{@render rank(row)}</td>{/if}
        <th scope="row">{@render name(row)}{#if row.variant !== ''}<span class="below second" dir="auto">{#each row.variant.split(/(?<==)/) as part, i (i)}{part}<wbr />{/each}</span>{/if}</th>
        {#if has_sizes}<td class="right wide">{row.bytes === null ? '' : decimal_bytes(row.bytes)}</td>{/if}
        {#if counts_differ}<td class="right wide">{count(row.n)}</td>{/if}
        {#each columns as { key, role, format, cells, axis, writer, is_detail } (key)}
          {@const { value, interval, is_lower_bound } = cells[place]!}
          <td class="right" class:wide={is_detail}>
            {#if value !== null}<span class:strong={format !== 'share' && !is_detail}>{is_lower_bound ? '≥ ' : ''}{writer.value(value)}</span>
            {:else if role === 'distance'}<span class="second">{row.is_baseline ? 'baseline' : kNone}</span>{/if}
            {#if interval}<span class="below caption">{writer.interval?.(interval)}</span>{/if}
          </td>
          {#if axis}<td class="plot"><Interval {axis} {value} {interval} zero={format === 'signed'} /></td>{/if}
        {/each}
      </tr>
    {/each}
  </tbody>
</table>
{#each ranked.notes as note, index (index)}<p dir="auto">{note}</p>{/each}
{#if rows.some((row) => row.divergence)}<DivergencePlot {rows} />{/if}
{#if columns.some(({ help }) => help !== '')}
  <p class="caption">{#each columns as { key, help, is_detail } (key)}<span class:wide={is_detail}>{`${help} `}</span>{/each}</p>
{/if}

<style>
  caption { text-align: left }
  .table tbody th { white-space: normal; font-weight: 400; color: var(--text) }
  .table tbody :is(th, td) { vertical-align: middle }
  .table tbody tr:last-child th { border-bottom: 0 }
  .table .plot { width: 20%; padding-inline: 0.75rem 1.25rem }
  .below { display: block }
  .table thead .rank, .table tbody .rank { width: 1%; white-space: nowrap }
  @media (max-width: 899px) { .plot { display: none } }
  @media (max-width: 639px) { .wide { display: none } .table td .below, .table thead th { white-space: normal; overflow-wrap: normal } }
</style>
