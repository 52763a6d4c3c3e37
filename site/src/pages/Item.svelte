<script lang="ts">
  // What exactly was asked and answered?
  import Cell from '../parts/items/Cell.svelte';
  import Choices from '../parts/items/Choices.svelte';
  import Continuations from '../parts/items/Continuations.svelte';
  import Conversation from '../parts/items/Conversation.svelte';
  import Copy from '../parts/controls/Copy.svelte';
  import Definition from '../parts/display/Definition.svelte';
  import Generated from '../parts/items/Generated.svelte';
  import ItemMetrics from '../parts/items/ItemMetrics.svelte';
  import LongText from '../parts/display/LongText.svelte';
  import Missing from '../parts/display/Missing.svelte';
  import ModelLink from '../parts/scores/ModelLink.svelte';
  import Prompt from '../parts/items/Prompt.svelte';
  import Samples from '../parts/items/Samples.svelte';
  import Shown from '../parts/display/Shown.svelte';
  import Verdict from '../parts/items/Verdict.svelte';
  import VoteList from '../parts/items/VoteList.svelte';
  import When from '../parts/display/When.svelte';
  import WithImages from '../parts/images/WithImages.svelte';
  import { cell_of, cell_words } from '../parts/items/confusions.ts';
  import { filter_of, kFilterWords, with_filter } from '../parts/items/filters.ts';
  import { grade_behind, grading_metric } from '../parts/items/grades.ts';
  import { group_of, group_words } from '../parts/items/groups.ts';
  import { is_by_overlap, verdict_of } from '../parts/scores/verdict.ts';
  import { with_link_keys } from '../lib/access/link_keys.ts';
  import { GET } from '../lib/api.ts';
  import { counted, kNone, margin } from '../lib/format.ts';
  import { kNoText, verdict } from '../lib/item_words.ts';
  import { listen } from '../lib/live.svelte.ts';
  import { look_by } from '../lib/marks.ts';
  import { checkpoint_label } from '../lib/model_options.ts';
  import { resource } from '../lib/resource.svelte.ts';
  import { place } from '../lib/router.svelte.ts';
  import { session } from '../lib/session.svelte.ts';
  import { is_by_length, item_path, kOverlapMetric, run_path } from '../lib/words.ts';
  let { params }: { params: Record<string, string> } = $props();

  // svelte-ignore state_referenced_locally
  const job = params['job']!, run = Number(params['run']), task = params['task']!, number = Number(params['number']);
  let whole = $state(false);
  const group = $derived(group_of(place.query));
  const query = $derived({ verdict: verdict_of(place.query), only: filter_of(place.query), q: place.query.get('q') ?? undefined, cell: cell_of(place.query), ...group });
  const item = resource((signal) => GET('/jobs/{job}/runs/{run}/items/{task}/{number}', { params: { path: { job, run, task, number }, query: whole ? { ...query, whole } : query }, signal }));
  const parts = resource((signal) => GET('/jobs/{job}/runs/{run}/parts', { params: { path: { job, run }, query: { task, verdict: query.verdict } }, signal }), { when: () => query.cell !== undefined });
  listen(() => (item.data && !item.data.settled ? [`job:${job}`] : []), {
    marks: (event) => event.job === job && event.run === run && event.task === task && event.numbers.includes(number) && item.again(),
    resync: () => item.again(),
  });
  const raw = $derived(with_link_keys(`/api/v1/jobs/${job}/runs/${run}/items/${encodeURIComponent(task)}/${number}?whole=true&verdict=${encodeURIComponent(query.verdict)}`));
  const path = (other: number) => with_filter(item_path(job, run, task, other), place.query);
  const filter_words = $derived([...(query.cell === undefined ? [] : [cell_words(parts.data?.parts, query.cell)]), ...(group ? [group_words(group)] : []), ...(query.only ? [kFilterWords[query.only]] : []), ...(query.q ? [`“${query.q}”`] : [])].join(', '));
</script>

<svelte:head><title>{task} item {number} · {item.data ? checkpoint_label(item.data.model) : 'muster'}</title></svelte:head>

<nav class="row apart no-print" aria-label="Items">
  <span class="row">
    <a class="small-text" rel="up" title="Key: u" href={with_filter(`${run_path(job, run)}?task=${encodeURIComponent(task)}`, place.query)}>{filter_words === '' ? 'All items' : `Items: ${filter_words}`}</a>
    {#if item.data?.neighbours}
      {@const { previous, next, next_wrong } = item.data.neighbours}
      {#if previous !== null}<a class="button small" rel="prev" title="Key: k or [" href={path(previous)}>‹ {previous}</a>{/if}
      {#if next !== null}<a class="button small" rel="next" title="Key: j or ]" href={path(next)}>{next} ›</a>{/if}
      {#if next_wrong !== null && filter_words === '' && !is_by_overlap(item.data.metrics, query.verdict)}<a class="button small" href={path(next_wrong)}>Next wrong answer</a>{/if}
    {/if}
  </span>
  <span class="row small-text"><Copy text={location.href} what="the link" label="Copy link" /><a href={raw}>Raw JSON</a></span>
</nav>
<Shown of={item} what="This item" bars={8}>
  {#snippet missing(problem)}<Missing {problem} what="item" asked="{task} {number}" />{/snippet}
  {#snippet children(data)}
    {@const grade = grade_behind(query.verdict, data.grade)}
    {@const is_overlap = is_by_overlap(data.metrics, query.verdict) && data.credit_text !== undefined}
    {@const has_short_target = /^.{1,80}$/.test(data.target ?? '')}
    <header class="stack tight">
      <h1><bdi>{data.task}</bdi> item {data.number}</h1>
      <p class="second small-text facts"><span>{counted(data.items, 'item')}, numbered from 0</span>{#if data.sample}<span>document {data.sample.document}, sample {data.sample.index + 1} of {data.sample.count}</span>{/if}{#if data.uploaded && !session.is_local}<span><Definition term="upload" text="uploaded" /></span>{/if}{#if data.subject !== ''}<span>{data.subject.replaceAll('_', ' ')}</span>{/if}<span class="model"><ModelLink model={data.model} href={run_path(job, run)} /></span>{#if data.settled_at_ms !== null && !session.is_local}<span>settled <When ms={data.settled_at_ms} /></span>{/if}</p>
      {#if data.columns}<dl class="small-text facts" aria-label="Columns">{#each data.columns as column, index (index)}<div><dt class="second" dir="auto">{column.name}</dt> <dd dir="auto"><WithImages text={column.value || kNone} runs={[{ job, run }]} is_small /></dd></div>{/each}</dl>{/if}
      {#if data.grade}
        <p class="row baseline"><span class="verdict"><Verdict right={data.right} {grade} credit={data.credit_text} /></span>{#if grade?.reason && !is_overlap}<bdi>{grade.reason}</bdi>{/if}<span class="second small-text">{data.scored_by === 'submitter' ? 'as reported, ' : ''}by <bdi>{is_overlap ? kOverlapMetric : grading_metric(grade ?? {})}</bdi></span></p>
      {:else}
        <p class="row baseline"><span class="verdict">{#if data.settled}<Cell look={look_by(data.right)} size={16} />{:else if data.failure !== undefined}<Cell look="failed" size={16} />{/if}{verdict(data)}</span>{#if data.settled && data.margin !== null}<span class="second small-text"><Definition term="margin" text="Margin" /> {margin(data.margin)} nats{is_by_length(data) ? ' per character' : ''}{#if data.tie}, <Definition term="tie" text="a tie" />{/if}</span>{/if}</p>
      {/if}
      {#if has_short_target}<section aria-label="Target"><span class="second">Target:</span> <bdi class="strong">{data.target}</bdi></section>{/if}
    </header>
    {#if data.failure}<section class="card" aria-labelledby="cause-title"><h2 id="cause-title">Cause</h2><LongText text={data.failure} /></section>{/if}
    {#if data.text_status && data.text_status !== 'shown'}<p class="card second">{kNoText[data.text_status]}</p>
    {:else if data.messages}
      <Conversation messages={data.messages} images_of={{ job, run }} earlier={data.parent === undefined ? undefined : item_path(job, run, task, data.parent)} />
      <details><summary class="second small-text">The exact prompt, with the chat template</summary><Prompt item={data} show_all={() => (whole = true)} {raw} /></details>
    {:else if data.prompt !== ''}<Prompt item={data} show_all={() => (whole = true)} {raw} />{/if}
    {#if data.generation}<Generated generation={data.generation} grade={data.grade} other_grades={data.other_grades} />{/if}
    {#if data.grade?.program}<section class="card" aria-labelledby="program-title"><h2 id="program-title">Program that was run</h2><LongText text={data.grade.program} /></section>{/if}
    {#if data.continuations?.length}<Continuations item={data} />{/if}
    {#if data.choices.length > 0}<Choices item={data} />{/if}
    {#if data.target !== undefined && !has_short_target}<section class="card" aria-labelledby="target-title"><h2 id="target-title">Target</h2><LongText text={data.target} /></section>{/if}
    {#if data.sample && data.samples}<Samples item={data} place={data.sample} samples={data.samples} verdict={query.verdict} />{/if}
    {#if data.metrics.length > 0 && (data.scored_by || data.sample)}<ItemMetrics item={data} />{/if}
    {#if data.settled && (!session.is_local || data.vote_count.wanted > 1)}<VoteList item={data} />{/if}
    {#if data.document !== undefined}<details class="card"><summary>Document</summary><LongText text={data.document} /></details>{/if}
  {/snippet}
</Shown>
{#if !item.data && !item.is_missing}<h1 class="visually-hidden">{task} item {number}</h1>{/if}

<style>
  .facts { display: flex; flex-wrap: wrap; gap: 0.1rem 1.25rem; align-items: center; min-width: 0 }
  dl, dd { margin: 0 }
  dt, dd { display: inline }
  summary { cursor: pointer }
  details[open] summary { margin-bottom: 0.5rem }
  .model { max-width: 30rem; min-width: 0; display: inline-flex }
  .verdict { display: inline-flex; align-items: baseline; gap: 0.5rem; font-size: var(--size-17) }
  /* The links have a line of their own, so that a button that arrives later does not move the page. */
  @media (max-width: 639px) { nav > :first-child { width: 100%; min-height: 2rem } }
</style>
