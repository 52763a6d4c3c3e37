<script lang="ts">
  // A score for each value of a column, or for each label, field, tool or named score. With more than `limit`, the lowest come first.
  import type { Schemas } from '../../lib/api.ts';
  import { count, kNone } from '../../lib/format.ts';
  import { with_query } from '../../lib/router.svelte.ts';
  import { axis_of } from '../../lib/scale.ts';
  import { type Measure, unit_of } from '../../lib/score_unit.ts';
  import Underscored from '../display/Underscored.svelte';
  import { kNoFilter } from '../items/filters.ts';
  import { group_changes, type Grouping } from '../items/groups.ts';
  import AxisLine from '../scores/AxisLine.svelte';
  import Interval from '../scores/Interval.svelte';
  interface Props { heading: string; grouping: Grouping; measure: Measure; items: Schemas['ValueScore'][]; limit?: number; has_plot?: boolean }
  let { heading, grouping, measure, items, limit = Infinity, has_plot = true }: Props = $props();

  let shows_all = $state(false);
  const is_long = $derived(items.length > limit);
  const sorted = $derived(is_long ? items.toSorted((a, b) => (a.score ?? Number.MAX_VALUE) - (b.score ?? Number.MAX_VALUE) || b.n - a.n) : items);
  const unit = $derived(unit_of(measure, ...items.map((one) => one.score)));
  const axis = $derived(axis_of(items.flatMap((one) => [one.score ?? NaN, one.low ?? NaN, one.high ?? NaN])));
</script>

<table class="table">
  <thead><tr><th class="cut" dir="auto">{heading}</th><th class="right n">n</th><th class="right score">Score</th><th class="interval">95% interval</th>{#if has_plot}<th class="plot"><span class="visually-hidden">Plot</span><AxisLine {axis} factor={unit.factor} /></th>{/if}</tr></thead>
  <tbody>
    {#each shows_all ? sorted : sorted.slice(0, limit) as one, index (index)}
      {@const interval = one.low === null || one.high === null ? null : { low: one.low, high: one.high }}
      {@const range = one.ungraded > 0 ? `${count(one.ungraded)} not graded` : interval ? unit.range(interval) : kNone}
      <tr>
        <td>
          <a class="value" href={with_query({ ...kNoFilter, tab: null, ...group_changes(grouping, one.key ?? one.value) })} data-changes="list" dir="auto" title={one.value}><Underscored text={one.value || '(empty)'} /></a>
          {#if one.remark}<span class="caption" dir="auto"><Underscored text={one.remark} /></span>{/if}
        </td>
        <td class="right">{count(one.n)}</td>
        <td class="right"><span class="strong">{unit.score(one.score)}</span><span class="caption narrow">{range}</span></td>
        <td class="second interval">{range}</td>
        {#if has_plot}<td class="plot"><Interval {axis} value={one.score} {interval} /></td>{/if}
      </tr>
    {/each}
  </tbody>
</table>
{#if is_long}
  <p class="row caption">{shows_all ? 'The lowest come first.' : `The ${count(limit)} lowest.`}<button class="small" aria-expanded={shows_all} onclick={() => (shows_all = !shows_all)}>{shows_all ? 'Show fewer' : `Show all ${count(items.length)}`}</button></p>
{/if}

<style>
  .table { table-layout: fixed }
  .value { display: inline-block; min-width: 1.5rem; min-height: 1.5rem; max-width: 100%; max-height: 3lh; margin-right: 0.35rem; overflow: hidden; vertical-align: top }
  td > .caption { display: inline-block }
  .n { width: 3.75rem }
  .score { width: 4.25rem }
  .interval { width: 6.25rem }
  .table .plot { width: 40%; vertical-align: middle }
  td > .narrow { display: none }
  @media (max-width: 639px) {
    .plot, .interval { display: none }
    .n { width: 3.25rem }
    .score { width: 5.75rem }
    td > .narrow { display: block; white-space: normal }
  }
</style>
