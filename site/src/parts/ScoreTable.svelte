<script lang="ts">
  // A run's scores, with their intervals on one axis a metric: the table of `muster run`, drawn.
  import type { Schemas } from '../lib/api.ts';
  import { count, counted, kNone, score } from '../lib/format.ts';
  import { axis_of } from '../lib/scale.ts';
  import { board_path, metric, rank } from '../lib/words.ts';
  import AxisLine from './AxisLine.svelte';
  import Definition from './Definition.svelte';
  import Interval from './Interval.svelte';
  let { scores, model = null }: { scores: Schemas['Score'][]; model?: string | null } = $props();

  const proportions = $derived(scores.filter((value) => value.is_proportion && value.value !== null));
  const axis = $derived(axis_of(proportions.flatMap((value) => [value.value!, value.interval?.low ?? value.value!, value.interval?.high ?? value.value!, ...(value.chance === null ? [] : [value.chance])])));
  const board = (value: Schemas['Score']) => board_path(value) + (model ? `&q=${encodeURIComponent(model)}` : '');
  const own_axis = (value: Schemas['Score']) => axis_of([value.value ?? 0, value.interval?.low ?? value.value ?? 0, value.interval?.high ?? value.value ?? 0]);
</script>

<table class="table">
  <thead>
    <tr>
      <th>Task</th><th class="wide"><abbr title="Number of few-shot examples">Shots</abbr></th><th class="wide"><Definition term="metric" text="Metric" /></th><th class="right"><Definition term="score" text="Score" /></th>
      <th class="plot"><span class="visually-hidden">Confidence interval</span>{#if proportions.length > 0}<AxisLine {axis} most={5} />{/if}</th>
      <th class="right wide"><Definition term="n" text="n" /></th><th class="right wide">Stderr</th><th class="wide"><Definition term="votes" text="Votes" /></th><th><Definition term="rank" text="Rank" /></th>
    </tr>
  </thead>
  <tbody>
    {#each scores as value, at (value.task + value.metric + value.filter)}
      <tr>
        <td class="task whole-words">{value.task}<span class="phone second">{metric(value.metric)}, n&nbsp;=&nbsp;{count(value.n)}</span></td>
        <td class="wide">{value.shots}</td>
        <td class="wide">{metric(value.metric)}{#if !value.higher_is_better}{" "}<span class="second" title="Lower is better">↓</span>{/if}</td>
        <td class="right strong">{score(value.value)}</td>
        <td class="plot">
          {#if value.value !== null}
            <Interval axis={value.is_proportion ? axis : own_axis(value)} value={value.value} interval={value.interval} chance={value.chance} hollow={value.n < value.documents} />
            <span class="visually-hidden">{value.interval ? `between ${score(value.interval.low)} and ${score(value.interval.high)}` : 'no interval'}</span>
          {:else}<span class="second">{value.note ? `No score: ${value.note}` : 'No score'}</span>{/if}
        </td>
        <td class="right wide">{count(value.n)}</td>
        <td class="right wide">{value.stderr === null ? 'N/A' : score(value.stderr)}</td>
        <td class="wide">{value.votes} of {value.votes_wanted}{value.items_below > 0 ? ` on ${counted(value.items_below, 'item')}` : ''}</td>
        <td class="whole-words">{#if value.rank}<a href={board(value)}>{rank(value.rank)}</a>{:else if value.n < value.documents}<span class="second">partial run</span>{:else}<span class="second" title="Only a model’s latest full run is ranked.">{kNone}</span>{/if}</td>
      </tr>
      {#if value.note !== '' && value.value !== null && value.note !== scores[at + 1]?.note}<tr class="note"><td colspan="9" class="second">{value.note}</td></tr>{/if}
    {/each}
  </tbody>
</table>

<style>
  .plot { width: 34%; min-width: 6rem; padding-inline: 0.5rem 1.25rem !important }
  td.plot { vertical-align: middle }
  abbr { text-decoration: none }
  .phone { display: none }
  @media (max-width: 639px) {
    .wide { display: none }
    .plot { width: 34%; min-width: 4rem; padding-inline: 0 0.5rem !important }
    .phone { display: block; font-size: var(--size-12) }
  }
</style>
