<script lang="ts">
  // The summary of two runs' models, and then one task: its change, the four counts and the items.
  import CompareItems from '../parts/items/CompareItems.svelte';
  import CompareTexts from '../parts/items/CompareTexts.svelte';
  import Empty from '../parts/display/Empty.svelte';
  import FilterChip from '../parts/controls/FilterChip.svelte';
  import Filters from '../parts/controls/Filters.svelte';
  import Fourfold from '../parts/scores/Fourfold.svelte';
  import GroupBy from '../parts/summary/GroupBy.svelte';
  import Notes from '../parts/scores/Notes.svelte';
  import PairStatistics from '../parts/summary/PairStatistics.svelte';
  import Pager from '../parts/controls/Pager.svelte';
  import RunPicker from '../parts/jobs/RunPicker.svelte';
  import Search from '../parts/controls/Search.svelte';
  import Shown from '../parts/display/Shown.svelte';
  import SummaryPlot from '../parts/summary/SummaryPlot.svelte';
  import Verdicts from '../parts/summary/Verdicts.svelte';
  import { group_of, group_words, kNoGroup } from '../parts/items/groups.ts';
  import { answers_path } from '../parts/summary/answers_path.ts';
  import { task_outcome } from '../parts/summary/task_outcome.ts';
  import VerdictChoice from '../parts/scores/VerdictChoice.svelte';
  import { carrying, verdict_of } from '../parts/scores/verdict.ts';
  import { kAnswersFirst, pair_names, run_label } from '../parts/scores/comparison.ts';
  import { GET } from '../lib/api.ts';
  import { count, kNone } from '../lib/format.ts';
  import { kNoText } from '../lib/item_words.ts';
  import { resource } from '../lib/resource.svelte.ts';
  import { session } from '../lib/session.svelte.ts';
  import { score_text } from '../lib/score_unit.ts';
  import { is_of_scorer, is_overlap, metric, run_path } from '../lib/words.ts';
  import { go, place, with_query } from '../lib/router.svelte.ts';

  const kRun = /^[0-9a-f]{16}\.[1-9][0-9]{0,8}$/;
  const kOnly = ['changed', 'only_a', 'only_b', 'both_wrong', 'both_right'] as const;
  const side = (name: string) => (kRun.test(place.query.get(name) ?? '') ? place.query.get(name)! : null);
  const a = $derived(side('a')), b = $derived(side('b'));
  const only = $derived(kOnly.find((word) => word === place.query.get('only')));
  const verdict = $derived(verdict_of(place.query));
  const has_answers_first = $derived(place.query.get('view') === kAnswersFirst.view);
  const group = $derived(group_of(place.query)), q = $derived(place.query.get('q') ?? undefined), among = $derived(Number(place.query.get('among')));
  const query = $derived({ a: a ?? '', b: b ?? '', task: place.query.get('task') ?? undefined, verdict, only, q, ...group, cursor: place.query.get('cursor') ?? undefined });
  const comparison = resource((signal) => GET('/compare', { params: { query }, signal }), { when: () => a !== null && b !== null, identity: () => `${a}|${b}` });
  const data = $derived(a !== null && b !== null ? comparison.data : null);
  // A named grading may cover only these two runs, and not their models' other tasks.
  const has_summary = $derived(data?.task != null && ['leading', 'lm_eval', 'default'].includes(verdict));
  const group_by = $derived(place.query.get('group_by') ?? undefined);
  const summary = resource((signal) => GET('/summary', { params: { query: { a: a ?? '', b: b ?? '', verdict, group_by } }, signal }), { when: () => has_summary, identity: () => `${a}|${b}` });
  const is_summarized = $derived(has_summary && !summary.problem && summary.data?.tasks.length !== 0);
  // A link to two runs opens on their scores. The fields stay open for someone who is choosing.
  let is_picking = $state(false);
  $effect.pre(() => {
    if (a === null || b === null || comparison.problem || data?.task === null) is_picking = true;
  });
  // The one that was chosen stays among them, though these two may have no item of it in common.
  const task = $derived(data?.task ?? query.task);
  const tasks = $derived([...new Set([...(data?.tasks ?? []), ...(task === undefined ? [] : [task])])]);
  const names = $derived.by((): [string, string] => {
    const [first, second] = (is_summarized && summary.data?.models) || [];
    return first && second ? [first.name, second.name] : data ? pair_names(data.a, data.b) : ['', ''];
  });
  const has_texts = $derived(data?.items.some((item) => item.a.text ?? item.b.text) ?? false);
  const has_counts = $derived(Object.values(data?.counts ?? {}).some((number) => number > 0));
  const is_narrowed = $derived(group !== undefined || q !== undefined);
  const has_verdicts = $derived(data?.has_verdicts !== false);
  const unit = $derived(data?.has_samples ? 'document' : 'item');
  const swap = () => go(with_query({ a: b, b: a, only: only === 'only_a' ? 'only_b' : only === 'only_b' ? 'only_a' : (only ?? null) }));
</script>

<svelte:head><title>{data ? names.join(' and ') : 'Compare'} · muster</title></svelte:head>

<div class="row apart">
  <h1>Compare</h1>
  {#if data?.has_muster_acc || data?.gradings?.length}<VerdictChoice gradings={data.gradings} has_overlap={is_overlap(data.a.score ?? { metric: '' })} changes={{ task: data.task }} />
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
  {@const [missing, there] = a === null ? ['baseline', 'candidate'] : ['candidate', 'baseline']}
  <Empty says={a === b ? 'Select two finished runs to compare them item by item.' : `Select the ${missing}. Only runs that share items with the ${there} are listed.`} />
{:else}
  <Shown of={comparison} what="The comparison" bars={6}>
    {#snippet children(data)}
      {#snippet task_picker()}
        {#if tasks.length > 1}
          <p class="row"><label for="task">Task</label><select id="task" value={task} onchange={(event) => go(with_query({ task: event.currentTarget.value, ...kNoGroup }))}>{#each tasks as one (one)}<option value={one}>{one}</option>{/each}</select></p>
        {/if}
      {/snippet}
      {#if data.task === null}
        {@render task_picker()}
        <Empty says="These runs have no {tasks.length > 1 ? `${task} ` : ''}items in common, so they cannot be compared."><a class="button" href={with_query({ b: null })}>Change the candidate</a></Empty>
      {:else}
        {@const rows = is_summarized ? summary.data?.tasks : null}
        {@const is_said_above = (!has_answers_first || rows?.length === 1) && rows?.some((row) => row.task === data.task)}
        {@const outcome = rows === undefined || is_said_above ? '' : task_outcome(data, names, rows)}
        {#snippet overview()}
          {#if has_summary}<Shown of={summary} what="The summary" bars={3}>{#snippet children(whole)}{#if is_summarized}<SummaryPlot summary={whole} answers={answers_path} has_verdicts={!has_answers_first} onopen={() => scrollTo(0, 0)}>{#snippet controls()}<GroupBy columns={whole.columns} />{/snippet}</SummaryPlot>{/if}{/snippet}</Shown>{/if}
        {/snippet}
        {#if !has_answers_first}{@render overview()}
        {:else if is_summarized}<section class="headline stack tight" aria-label="Verdict"><Verdicts verdicts={summary.data?.verdicts ?? []} /></section>{/if}
        {#if among > 2}<p class="second small-text prose">This page tests these two models alone. Their experiment has {count(among)} models, so it needs stronger evidence to call a change clear.</p>{/if}
        <section class="card stack tight" aria-label="Compared task">
          <div class="row apart">
            <h2>{data.task} <span class="second metric">{[...new Set([data.a.score, data.b.score].flatMap((one) => (one ? [metric(one.metric, one.filter)] : [])))].join(' / ')}</span></h2>
            {@render task_picker()}
          </div>
          <dl class="runs">
            {#each [data.a, data.b] as one, index (index)}
              <div><dt><a dir="auto" href={carrying(`${run_path(one.job, one.run)}?task=${encodeURIComponent(one.task ?? data.task)}`, place.query, ['by'])}>{names[index]}</a></dt><dd>{one.score ? score_text(one.score, one.score.value) : kNone}</dd></div>
            {/each}
          </dl>
          {#if outcome !== ''}<p class="sentence"><bdi>{outcome}</bdi></p>{/if}
          {#each data.notes ?? [] as note, index (index)}<p class="second small-text" dir="auto">{note}</p>{/each}
          {#if data.settings_difference}<p dir="auto">{data.settings_difference}</p>{/if}
          {#if data.a.score?.reported || data.b.score?.reported}<p class="second">This comparison uses scores that a submitter reported. The pool has not checked them.</p>
          {:else if data.a.score?.uploaded && !session.is_local}<p class="second">Both jobs were uploaded. Their submitters supplied the questions and the expected answers, so these are not benchmark scores.</p>{/if}
          {#if (data.left_out_a || data.left_out_b) && data.test}<p class="second">The comparison uses the {count(data.common)} {unit}s that both answered. <bdi>{names[0]}</bdi> has {count(data.items_a)}, and <bdi>{names[1]}</bdi> has {count(data.items_b)}.</p>{/if}
          {#if !is_summarized}<Notes notes={data.a.score?.notes} title="Notes on {names[0]}" /><Notes notes={data.b.score?.notes} title="Notes on {names[1]}" />{/if}
          <PairStatistics {data} has_sentence={!is_summarized} />
        </section>
        {#if is_narrowed || has_counts || (data.test && data.has_samples) || has_texts || (data.test && is_of_scorer(data.a.score ?? { metric: '' }))}
          {@const right = data.has_samples ? 'mostly right' : 'right'}
          <section class="card stack" id="list">
            <div class="row">
              <h2 class="grow">{data.has_samples && has_verdicts ? 'Right samples by document' : 'Items'}</h2>
              {#if group}<FilterChip text={group_words(group)} href={with_query(kNoGroup)} />{/if}
              {#if data.text_status === 'shown'}<Search label="Search prompts and answers" />{/if}
            </div>
            {#if has_counts && !is_narrowed}<Fourfold counts={data.counts} {names} />
            {:else if has_verdicts && (only || !is_overlap(data.a.score ?? { metric: '' }))}<Filters name="only" label="Filter documents" choices={[{ value: '', text: 'All' }, { value: 'changed', text: 'Changed' }, { value: 'only_a', text: `Only ${names[0]} ${right}` }, { value: 'only_b', text: `Only ${names[1]} ${right}` }].slice(0, is_overlap(data.a.score ?? { metric: '' }) ? 2 : 4)} />{/if}
            {#if data.text_status && data.text_status !== 'shown'}<p class="second small-text">{kNoText[data.text_status]}</p>{/if}
            {#if data.items.length === 0}<Empty says={only === 'changed' && !is_narrowed ? 'Both runs get the same questions right.' : 'No items match this filter.'} />
            {:else if has_texts}<CompareTexts items={data.items} a={data.a} b={data.b} {names} task={data.task} verdict={has_verdicts ? verdict : null} is_filtered={only !== undefined} />
            {:else}<CompareItems items={data.items} a={data.a} b={data.b} {names} task={data.task} />{/if}
            <Pager next={data.next} says={is_narrowed && data.matching !== undefined ? `${count(data.matching)} in total` : ''} />
          </section>
        {/if}
        {#if has_answers_first}{@render overview()}{/if}
      {/if}
    {/snippet}
  </Shown>
{/if}

<style>
  .pickers { display: grid; grid-template-columns: minmax(0, 1fr) auto minmax(0, 1fr); gap: 0.75rem; align-items: end; max-width: 60rem }
  summary { cursor: pointer; padding-block: 0.25rem; width: fit-content }
  .runs { display: flex; flex-wrap: wrap; gap: 0.25rem 2.5rem; margin: 0 }
  .runs div { min-width: 0; max-width: 100% }
  .runs a { display: inline-block; min-width: 1.5rem; min-height: 1.5rem }
  .runs dd { margin: 0; font-weight: 600; font-variant-numeric: tabular-nums }
  .sentence { font-weight: 600; max-width: 110ch }
  .headline { min-height: 1.6rem }
  #list h2 { margin-bottom: 0 }
  .metric { font-weight: 400 }
  @media (max-width: 639px) {
    .pickers { grid-template-columns: minmax(0, 1fr) }
    .pickers button { justify-self: start }
  }
</style>
