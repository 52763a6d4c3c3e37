<script lang="ts">
  // A run's scores, with their intervals: the table of `muster run`, drawn. Proportions share an axis; other intervals are written out.
  import type { Schemas } from '../../lib/api.ts';
  import { count, counted, kNone } from '../../lib/format.ts';
  import { kPercent, unit_of } from '../../lib/score_unit.ts';
  import { axis_of } from '../../lib/scale.ts';
  import { session } from '../../lib/session.svelte.ts';
  import { board_path, is_of_scorer, metric, rank } from '../../lib/words.ts';
  import AxisLine from './AxisLine.svelte';
  import Definition from '../display/Definition.svelte';
  import Interval from './Interval.svelte';
  import Underscored from '../display/Underscored.svelte';
  let { scores, model = null, depths }: { scores: Schemas['Score'][]; model?: string | null; depths: Map<string, number> } = $props();

  const proportions = $derived(scores.filter((value) => unit_of(value, value.value).is_share && value.value !== null));
  const axis = $derived(axis_of(proportions.flatMap((value) => [value.value!, value.interval?.low ?? value.value!, value.interval?.high ?? value.value!, ...(value.chance === null ? [] : [value.chance])])));
  const with_scorer = $derived(new Set(scores.filter(is_of_scorer).map((value) => value.task)));
  const board = (value: Schemas['Score']) => board_path(value) + (model ? `&q=${encodeURIComponent(model)}` : '');
</script>

<table class="table">
  <thead>
    <tr>
      <th>Task</th><th class="wide"><abbr title="Number of few-shot examples">Shots</abbr></th><th class="wide"><Definition term="metric" text="Metric" /></th><th class="right"><Definition term="score" text="Score" /></th>
      <th class="plot"><span class="visually-hidden">Confidence interval</span>{#if proportions.length > 0}<AxisLine {axis} most={5} factor={kPercent.factor} />{/if}</th>
      <th class="right wide"><Definition term="n" text="n" /></th>{#if !session.is_local}<th class="wide"><Definition term="votes" text="Votes" /></th>{/if}<th><Definition term="rank" text="Rank" /></th>
    </tr>
  </thead>
  <tbody>
    {#each scores as value (value.task + value.metric + value.filter)}
      {@const unit = unit_of(value, value.value)}
      <tr>
        <td class="task" style:--depth={depths.get(value.task) ?? 0}><Underscored text={value.task} /><span class="phone second"><Underscored text={metric(value.metric, value.filter)} />{value.higher_is_better ? '' : ' ↓'}, n&nbsp;=&nbsp;{count(value.n)}</span></td>
        <td class="wide">{value.shots}</td>
        <td class="wide">{metric(value.metric, value.filter)}{#if value.main && !is_of_scorer(value) && with_scorer.has(value.task)}<span class="second">&nbsp;(lm-eval)</span>{/if}{#if !value.higher_is_better}{" "}<span class="second" title="Lower is better">↓</span>{/if}</td>
        <td class="right strong">{unit.score(value.value)}</td>
        <td class="plot">
          {#if value.value !== null && !unit.is_share && !value.interval}<span class="second">no interval</span>
          {:else if value.value !== null && !unit.is_share && value.interval}<span class="second">{unit.range(value.interval)}</span>
          {:else if value.value !== null}
            <Interval {axis} value={value.value} interval={value.interval} chance={value.chance} hollow={value.n < value.documents} />
            <span class="visually-hidden">{value.interval ? `between ${unit.score(value.interval.low)} and ${unit.score(value.interval.high)}` : 'no interval'}</span>
          {:else}<span class="second">{value.note ? `No score: ${value.note}` : 'No score'}</span>{/if}
        </td>
        <td class="right wide">{count(value.n)}</td>
        {#if !session.is_local}<td class="wide">{value.votes} of {value.votes_wanted}{value.items_below > 0 ? ` on ${counted(value.items_below, 'item')}` : ''}</td>{/if}
        <td class="whole-words">{#if value.rank}<a href={board(value)}>{rank(value.rank)}</a>{:else if value.not_ranked}<span class="second" title={value.not_ranked}>{value.provisional ? 'provisional' : value.reported ? 'reported' : 'not ranked'}</span>{:else if value.n < value.documents}<span class="second">{value.subset ? 'random subset' : 'partial run'}</span>{:else}<span class="second" title={value.interval ? 'Another run of this model has more votes or is newer.' : 'A score without an interval has no rank.'}>{kNone}</span>{/if}</td>
      </tr>
    {/each}
  </tbody>
</table>

<style>
  .plot { width: 34%; min-width: 6rem; padding-inline: 0.5rem 1.25rem !important }
  td.plot { vertical-align: middle }
  .task { padding-left: calc(var(--depth) * 0.75rem); overflow-wrap: break-word }
  abbr { text-decoration: none }
  .phone { display: none }
  @media (max-width: 639px) {
    .wide { display: none }
    .plot { width: 34%; min-width: 4rem; padding-inline: 0 0.5rem !important }
    .phone { display: block; font-size: var(--size-12) }
  }
  /* On the narrowest screens, a long word in a task's name must break or the table would not fit. */
  @media (max-width: 359px) {
    .task { overflow-wrap: anywhere }
  }
</style>
