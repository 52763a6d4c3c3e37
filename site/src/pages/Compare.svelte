<script lang="ts">
  // The summary of two runs' models, and then one task: its test, the four counts and the items.
  import AxisLine from '../parts/scores/AxisLine.svelte';
  import CompareItems from '../parts/items/CompareItems.svelte';
  import CompareTexts from '../parts/items/CompareTexts.svelte';
  import Empty from '../parts/display/Empty.svelte';
  import Filters from '../parts/controls/Filters.svelte';
  import Fourfold from '../parts/scores/Fourfold.svelte';
  import Interval from '../parts/scores/Interval.svelte';
  import IntervalKey from '../parts/scores/IntervalKey.svelte';
  import ModelLink from '../parts/scores/ModelLink.svelte';
  import Notes from '../parts/scores/Notes.svelte';
  import Pager from '../parts/controls/Pager.svelte';
  import RunPicker from '../parts/jobs/RunPicker.svelte';
  import Shown from '../parts/display/Shown.svelte';
  import SummaryPlot from '../parts/summary/SummaryPlot.svelte';
  import { answers_path } from '../parts/summary/answers_path.ts';
  import VerdictChoice from '../parts/scores/VerdictChoice.svelte';
  import { verdict_of } from '../parts/scores/verdict.ts';
  import { run_label } from '../parts/scores/comparison.ts';
  import { GET, type Schemas } from '../lib/api.ts';
  import { count, kNone, score, signed } from '../lib/format.ts';
  import { kNoText } from '../lib/item_words.ts';
  import { with_options } from '../lib/model_options.ts';
  import { resource } from '../lib/resource.svelte.ts';
  import { session } from '../lib/session.svelte.ts';
  import { axis_of } from '../lib/scale.ts';
  import { is_of_scorer, metric, run_path } from '../lib/words.ts';
  import { go, place, with_query } from '../lib/router.svelte.ts';

  const kRun = /^[0-9a-f]{16}\.[1-9][0-9]{0,8}$/;
  const kOnly = ['changed', 'only_a', 'only_b', 'both_wrong', 'both_right'] as const;
  const kByMajority = [{ value: '', text: 'All' }, { value: 'changed', text: 'Changed' }, { value: 'only_a', text: 'Only A mostly correct' }, { value: 'only_b', text: 'Only B mostly correct' }];
  const side = (name: string) => (kRun.test(place.query.get(name) ?? '') ? place.query.get(name)! : null);
  const a = $derived(side('a')), b = $derived(side('b'));
  const only = $derived(kOnly.find((word) => word === place.query.get('only')));
  const verdict = $derived(verdict_of(place.query));
  let has_answers_first = $state(place.query.has('only'));
  function open_answers(): void {
    has_answers_first = true;
    scrollTo(0, 0);
  }
  const query = $derived({ a: a ?? '', b: b ?? '', task: place.query.get('task') ?? undefined, verdict, only, cursor: place.query.get('cursor') ?? undefined });
  const comparison = resource((signal) => GET('/compare', { params: { query }, signal }), { when: () => a !== null && b !== null, identity: () => `${a}|${b}` });
  const data = $derived(a !== null && b !== null ? comparison.data : null);
  // A named grading may cover only these two runs, and not their models' other tasks.
  const has_summary = $derived(data?.task != null && ['leading', 'lm_eval', 'default'].includes(verdict));
  const summary = resource((signal) => GET('/summary', { params: { query: { a: a ?? '', b: b ?? '', verdict } }, signal }), { when: () => has_summary });
  const is_summarized = $derived(has_summary && !summary.problem && summary.data?.tasks.length !== 0);
  // A link to two runs opens on their scores. The fields stay open for someone who is choosing.
  let is_picking = $state(false);
  $effect.pre(() => {
    if (a === null || b === null || comparison.problem || data?.task === null) is_picking = true;
  });
  // The one that was chosen stays among them, though these two may have no item of it in common.
  const task = $derived(data?.task ?? query.task);
  const tasks = $derived([...new Set([...(data?.tasks ?? []), ...(task === undefined ? [] : [task])])]);
  const axis = $derived.by(() => {
    const scores = [data?.a.score, data?.b.score].filter((one): one is Schemas['Score'] => one != null);
    return axis_of(scores.flatMap((one) => [one.value ?? NaN, one.interval?.low ?? NaN, one.interval?.high ?? NaN]));
  });
  const has_texts = $derived(data?.items.some((item) => item.a.text ?? item.b.text) ?? false);
  const has_counts = $derived(Object.values(data?.counts ?? {}).some((number) => number > 0));
  const has_verdicts = $derived(data?.has_verdicts !== false);
  const unit = $derived(data?.has_samples ? 'document' : 'item');
  // A chance stays on one line.
  const unbroken = (sentence: string) => sentence.replace(/p [=<] /, (words) => words.replaceAll(' ', '\u00a0'));
  const swap = () => go(with_query({ a: b, b: a, only: only === 'only_a' ? 'only_b' : only === 'only_b' ? 'only_a' : (only ?? null) }));
</script>

<svelte:head><title>{data ? `${run_label(data.a)} and ${run_label(data.b)}` : 'Compare'} · muster</title></svelte:head>

<div class="row apart">
  <h1>Compare</h1>
  {#if data?.has_muster_acc || data?.gradings?.length}<VerdictChoice gradings={data.gradings} changes={{ task: data.task }} />
  {:else if comparison.problem && verdict !== 'leading'}<a href={with_query({ by: null })}>Compare by the runs’ own scorer</a>{/if}
</div>
<details class="no-print" bind:open={is_picking}>
  <summary class="second">Choose the runs</summary>
  <div class="pickers">
    <RunPicker side="a" chosen={a} name={data ? run_label(data.a) : null} other={a === null ? b : null} />
    <button class="small" onclick={swap} disabled={a === null && b === null}>Swap</button>
    <RunPicker side="b" chosen={b} name={data ? run_label(data.b) : null} other={a} />
  </div>
</details>
{#if a === null || b === null}
  {@const [missing, there] = a === null ? ['A', 'B'] : ['B', 'A']}
  <Empty says={a === b ? 'Select two finished runs to compare them item by item.' : `Select run ${missing}. Only runs that share items with run ${there} are listed.`} />
{:else}
  <Shown of={comparison} what="The comparison" bars={6}>
    {#snippet children(data)}
      {#snippet task_picker()}
        {#if tasks.length > 1}
          <p class="row"><label for="task">Task</label><select id="task" value={task} onchange={(event) => go(with_query({ task: event.currentTarget.value }))}>{#each tasks as one (one)}<option value={one}>{one}</option>{/each}</select></p>
        {/if}
      {/snippet}
      {#if data.task === null}
        {@render task_picker()}
        <Empty says="These runs have no {tasks.length > 1 ? `${task} ` : ''}items in common, so they cannot be compared."><a class="button" href={with_query({ b: null })}>Change run B</a></Empty>
      {:else}
        {#snippet overview()}
          {#if has_summary}<Shown of={summary} what="The summary" bars={3}>{#snippet children(whole)}{#if is_summarized}<SummaryPlot summary={whole} answers={answers_path} onopen={open_answers} />{/if}{/snippet}</Shown>{/if}
        {/snippet}
        {#if !has_answers_first}{@render overview()}{/if}
        {@render task_picker()}
        <dl class="runs">
          {#each [['A', data.a], ['B', data.b]] as const as [letter, one] (letter)}
            <div><dt><span class="strong">{letter}</span> <a class="cut" dir="auto" href={run_path(one.job, one.run)}>{run_label(one)}</a></dt><dd>{one.score ? score(one.score.value) : kNone}</dd></div>
          {/each}
        </dl>
        <p class="sentence">{unbroken(data.whole_sentence ?? data.sentence ?? '')}</p>
        {#each data.notes ?? [] as note, index (index)}<p class="second small-text" dir="auto">{note}</p>{/each}
        {#if data.settings_difference}<p class="card" dir="auto">{data.settings_difference}</p>{/if}
        {#if data.a.score?.reported || data.b.score?.reported}<p class="second">This comparison uses scores that a submitter reported. The pool has not checked them.</p>
        {:else if data.a.score?.uploaded && !session.is_local}<p class="second">Both jobs were uploaded. Their submitters supplied the questions and the expected answers, so these are not benchmark scores.</p>{/if}
        {#if (data.left_out_a || data.left_out_b) && data.test}<p class="second">Run A has {count(data.items_a)} {unit}s and run B has {count(data.items_b)}. The comparison uses the {count(data.common)} {unit}s that they share, and leaves out {count(data.left_out_a ?? 0)} of A and {count(data.left_out_b ?? 0)} of B.</p>{/if}
        {#snippet scores()}
          {#if data.a.score ?? data.b.score}<section class="card stack">
            <h2>{data.task} <span class="second metric">{[...new Set([data.a.score, data.b.score].flatMap((one) => (one ? [metric(one.metric, one.filter)] : [])))].join(' / ')}</span></h2>
            {#each [['A', data.a], ['B', data.b]] as const as [letter, one] (letter)}
              {#if one.score}
                <div class="line"><span class="strong">{letter}</span><span class="who">{#if one.name !== undefined}<strong class="cut" dir="auto">{one.name}</strong>{/if}<ModelLink model={one.model} href={run_path(one.job, one.run)} /><span class="caption">@{one.model.commit.slice(0, 8)} {with_options(one.model.dtype, one.model)}{one.score.reported ? ', reported' : ''}</span></span><span class="strong figure">{score(one.score.value)}</span><Interval {axis} value={one.score.value} interval={one.score.interval} chance={one.score.chance} /></div>
              {/if}
            {/each}
            <div class="line"><span></span><span></span><span></span><AxisLine {axis} most={5} /></div>
            {#if data.difference}
              {@const own = axis_of([data.difference.low, data.difference.high, 0])}
              <div class="line"><span></span><span class="strong">B − A</span><span class="strong figure">{signed(data.difference.value, 4)}</span><Interval axis={own} value={data.difference.value} interval={data.difference} zero /></div>
              <div class="line"><span></span><span></span><span></span><AxisLine axis={own} most={5} /></div>
            {/if}
            <IntervalKey chance={data.a.score?.chance != null} zero={data.difference !== null} />
            {#if data.test}<p class="caption">The runs are compared {unit} by {unit} with {data.test === 'mcnemar' ? 'McNemar’s exact test' : `a paired bootstrap${data.by_loglikelihood ? ' of the items’ log-likelihoods. B − A is their mean difference in nats' : ''}`}{data.tasks.length > 1 ? `. The p-value is Holm-corrected for ${data.tasks.length} tasks` : ''}.</p>{/if}
            {#if !is_summarized}<Notes notes={data.a.score?.notes} title="Notes on A" /><Notes notes={data.b.score?.notes} title="Notes on B" />{/if}
          </section>{/if}
        {/snippet}
        <!-- A link to the answers that changed shows those first. -->
        {#if !has_answers_first}{@render scores()}{/if}
        {#if has_counts || (data.test && data.has_samples) || has_texts || (data.test && is_of_scorer(data.a.score ?? { metric: '' }))}
          <section class="card stack">
            <h2>{data.has_samples && has_verdicts ? 'Correct samples by document' : 'Items'}</h2>
            {#if has_counts}<Fourfold counts={data.counts} />
            {:else if has_verdicts}<Filters name="only" label="Filter documents" choices={kByMajority} />{/if}
            {#if data.text_status && data.text_status !== 'shown'}<p class="second small-text">{kNoText[data.text_status]}</p>{/if}
            {#if data.items.length === 0}<Empty says={only === 'changed' ? 'Both runs get the same questions right.' : 'No items match this filter.'} />
            {:else if has_texts}<CompareTexts items={data.items} a={data.a} b={data.b} task={data.task} verdict={has_verdicts ? verdict : null} is_filtered={only !== undefined} />
            {:else}<CompareItems items={data.items} a={data.a} b={data.b} task={data.task} />{/if}
            <Pager next={data.next} />
          </section>
        {/if}
        {#if has_answers_first}{@render scores()}{@render overview()}{/if}
      {/if}
    {/snippet}
  </Shown>
{/if}

<style>
  .pickers { display: grid; grid-template-columns: minmax(0, 1fr) auto minmax(0, 1fr); gap: 0.75rem; align-items: end; max-width: 60rem }
  summary { cursor: pointer; padding-block: 0.25rem; width: fit-content }
  .runs { display: flex; flex-wrap: wrap; gap: 0.25rem 2.5rem; margin: 0 }
  .runs div { min-width: 0; max-width: 100% }
  .runs dt { display: flex; gap: 0.5rem }
  .runs dd { margin: 0; font-weight: 600; font-variant-numeric: tabular-nums }
  .sentence { font-weight: 600; max-width: 110ch }
  .figure { white-space: nowrap }
  .metric { font-weight: 400 }
  .line { display: grid; grid-template-columns: 1rem minmax(4rem, 20rem) 5rem minmax(0, 1fr); gap: 0.75rem; align-items: center }
  .who { display: flex; flex-direction: column; align-items: flex-start; min-width: 0 }
  .who strong { max-width: 100% }
  .stack { gap: 0.75rem }
  @media (max-width: 639px) {
    .pickers { grid-template-columns: minmax(0, 1fr) }
    .pickers button { justify-self: start }
    /* The name has a line of its own. */
    .line { grid-template-columns: 1rem 4.75rem minmax(0, 1fr); gap: 0 0.4rem }
    .line > :nth-child(2) { grid-column: 2 / -1 }
    .line > :nth-child(3) { grid-column: 2 }
  }
</style>
