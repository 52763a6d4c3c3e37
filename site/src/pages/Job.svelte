<script lang="ts">
  // A run: its score and its answers first, and everything else in further tabs.
  import ColumnScores from '../parts/runs/ColumnScores.svelte';
  import Confirm from '../parts/controls/Confirm.svelte';
  import GradingFacts from '../parts/runs/GradingFacts.svelte';
  import ItemExplorer from '../parts/items/ItemExplorer.svelte';
  import JobScores from '../parts/jobs/JobScores.svelte';
  import Missing from '../parts/display/Missing.svelte';
  import ModelLink from '../parts/scores/ModelLink.svelte';
  import OtherRuns from '../parts/items/OtherRuns.svelte';
  import PartScores from '../parts/runs/PartScores.svelte';
  import ProblemBox from '../parts/display/ProblemBox.svelte';
  import Reported from '../parts/jobs/Reported.svelte';
  import RunActions from '../parts/jobs/RunActions.svelte';
  import RunDetails from '../parts/runs/RunDetails.svelte';
  import RunStatus from '../parts/runs/RunStatus.svelte';
  import RunSummary from '../parts/runs/RunSummary.svelte';
  import Shape from '../parts/display/Shape.svelte';
  import Shown from '../parts/display/Shown.svelte';
  import SweepLink from '../parts/scores/SweepLink.svelte';
  import Tabs from '../parts/controls/Tabs.svelte';
  import { carrying, verdict_of } from '../parts/scores/verdict.ts';
  import { session } from '../lib/session.svelte.ts';
  import { GET, POST, answer, type Schemas } from '../lib/api.ts';
  import { with_event } from '../lib/events.ts';
  import { counted, percent, short } from '../lib/format.ts';
  import { listen } from '../lib/live.svelte.ts';
  import { checkpoint_label } from '../lib/model_options.ts';
  import { resource } from '../lib/resource.svelte.ts';
  import { add_to_query, settings_of_run, shots_text } from '../lib/run_settings.ts';
  import { task_names } from '../lib/task_tree.ts';
  import { kJobWords, run_word } from '../lib/words.ts';
  import { place, with_query } from '../lib/router.svelte.ts';
  let { params }: { params: Record<string, string> } = $props();

  // A page is made for one path; its parameters do not change while it is there.
  // svelte-ignore state_referenced_locally
  const job = params['job']!, run = params['run'] === undefined ? null : Number(params['run']);
  const verdict = $derived(verdict_of(place.query));
  const detail = resource((signal) => run === null || !Number.isInteger(run)
    ? GET('/jobs/{job}', { params: { path: { job }, query: { verdict } }, signal })
    : GET('/jobs/{job}/runs/{run}', { params: { path: { job, run }, query: { verdict } }, signal }));
  const at_run = $derived(detail.data?.run ?? run ?? 1);

  const kCalm_ms = 5_000;  // So long a part that is open stays as it is, at least, while the run goes on.
  const is_over = $derived(detail.data !== null && !['running', 'waiting'].includes(detail.data.state));
  // Events only count the scored tasks. Thousands may finish in a minute, so their scores are fetched after a pause.
  let scored_tasks = $state(0);
  const lacks_unchecked = $derived(detail.data?.unchecked !== undefined && (detail.data.activity?.answered_tasks ?? 0) > (detail.data.unchecked?.answered_tasks ?? 0));
  const lacks_scores = $derived(!is_over && (lacks_unchecked || scored_tasks > (detail.data?.partial?.scored_tasks ?? 0)));
  $effect(() => {
    if (!lacks_scores) return;
    detail.soon();
    const timer = setInterval(() => detail.again(kCalm_ms), kCalm_ms);
    return () => clearInterval(timer);
  });
  listen(() => (is_over ? [] : [`job:${job}`]), {
    job: (event) => {
      // Of the job before, while this page is new, or of another run.
      if (event.job !== job || (detail.data && event.run !== detail.data.run)) return;
      const is_other = event.ended_at_ms !== null || event.state !== detail.data?.state;
      if (is_other || event.queue_place !== undefined) detail.again();  // An event does not name the jobs ahead.
      else detail.change((data) => with_event(data, event));
      scored_tasks = event.scored_tasks ?? 0;
    },
    resync: () => detail.again(),
  });

  // The reply to an action follows lm-eval's metric, so its scores are not taken.
  function take_change(fresh: Schemas['JobDetail']) {
    detail.change(({ task_details, groups = [], gradings = [], notes = [] }) => ({ ...fresh, task_details, groups, gradings, notes }));
    if (fresh.task_details.some((one) => one.output_type === 'generate_until') || fresh.partial) detail.again();
  }
  let confirm = $state<Confirm>();
  let cancel_problem = $state('');
  async function cancel(): Promise<boolean> {
    const got = await answer(POST('/jobs/{job}/runs/{run}/cancel', { params: { path: { job, run: at_run } } }));
    cancel_problem = got?.problem?.detail ?? got?.problem?.title ?? '';
    if (got?.data) take_change(got.data);
    return got?.data !== undefined;
  }
  const title = $derived.by(() => {
    const data = detail.data;
    if (!data) return `job ${short(job)} · muster`;
    const name = data.name ?? checkpoint_label(data.model);
    return data.state === 'running' && !data.open ? `${percent(data.settled, data.total)} ${name}` : `${data.unfinished ?? kJobWords[data.state]}: ${name} · muster`;
  });
  const is_scored = $derived(detail.data?.task_details.some((task) => task.output_type !== 'unscored' || task.scores.length > 0) ?? false);
  const task = $derived(detail.data?.task_details.find((one) => one.task === place.query.get('task')) ?? detail.data?.task_details[0]);
  const grading = $derived(detail.data?.gradings?.find((one) => one.shown));
  const tabs = $derived.by(() => {
    const data = detail.data, has_items = data !== null && task !== undefined && (data.total !== null || data.settled > 0) && !session.lacks('items');
    return [
      ...(has_items ? [{ key: '', text: 'Answers' }] : []),
      ...(has_items && is_over ? [{ key: 'map', text: 'Map' }] : []),
      ...(data?.state === 'done' || data?.partial || data?.report ? [{ key: 'scores', text: 'Scores' }] : []),
      { key: 'details', text: 'Details' },
    ].map((one) => ({ ...one, to: with_query({ tab: one.key }, true) }));
  });
  const tab = $derived((tabs.find((one) => one.key === place.query.get('tab')) ?? tabs[0]!).key);

  const task_name = $derived(task?.task ?? '');
  const may_have_parts = $derived(detail.data?.state === 'done' && detail.data.uploaded === true && task !== undefined && task.scores.length > 0 && (task.is_readable === true || (detail.data.is_readable ?? true)) && !session.lacks('items'));
  const parts = resource((signal) => GET('/jobs/{job}/runs/{run}/parts', { params: { path: { job, run: at_run }, query: { task: task_name, verdict } }, signal }), { when: () => may_have_parts, identity: () => `${task_name} ${verdict}` });

  const form_settings = $derived(settings_of_run(detail.data?.run_settings ?? {}));
  // The form, filled in with what was asked, of the very same weights.
  function again_path(data: Schemas['JobDetail']): string {
    const query = new URLSearchParams({ model: `${data.model.name}@${data.model.commit}`, tasks: (data.selection ?? data.tasks).join(',') });
    if (data.limit !== null) query.set('limit', String(data.limit));
    if (data.subset) query.set('subset', String(data.subset));
    const shots = shots_text(data.shots_to_repeat, data.task_fewshot);
    if (shots !== '') query.set('shots', shots);
    query.set('votes', data.trusted_alone ? 'trusted' : data.adaptive ? 'auto' : String(data.votes_wanted));
    if (data.private) query.set('private', '1');
    if (form_settings) add_to_query(form_settings, query);
    return `/submit?${query}`;
  }
</script>

<svelte:head><title>{title}</title></svelte:head>

<Shown of={detail} what="This job" bars={6}>
  {#snippet missing(problem)}<Missing {problem} what="job" asked={job} />{/snippet}
  {#snippet children(data)}
    <div class="stack run">
      <header class="row apart">
        <h1 class="title"><Shape of={data.unfinished === 'running' ? 'running' : data.state} size={18} /> {#if data.name !== undefined}<bdi class="name">{data.name}</bdi>{/if} <span class={{ model: data.name !== undefined }}><ModelLink model={data.model} with_commit /></span> <span class="tasks second" dir="auto">{task_names(data, 6)}</span></h1>
        <div class="row actions no-print">
          {#if data.can_cancel}<button onclick={() => ((cancel_problem = ''), confirm?.ask())}>Cancel</button>{/if}
          {#if is_over && data.state !== 'done' && !data.model.is_directory && !data.model.options && !data.uploaded && form_settings && !session.lacks('submit')}<a class="button" href={again_path(data)}>Run again</a>{/if}
          {#if data.state === 'done' && is_scored && !session.lacks('items')}<a class="button" href={carrying(`/compare?a=${run_word(data.job, data.run)}`, place.query, ['by'])}>Compare with…</a>{/if}
          {#if data.can_change}<RunActions detail={data} {is_over} changed={take_change} />{/if}
        </div>
      </header>
      {#if data.private}<p class="second small-text strong">private: only its owner and operators see it</p>
      {:else if data.scores_published}<p class="second small-text">Visitors see this run’s name and scores, but not its texts.</p>{/if}
      {#if place.query.get('notice') === 'zero-shot' && data.shots_to_repeat === 0}
        <p class="card" role="status">The pool cannot get the few-shot examples of tinyHellaswag, so it runs 0-shot. Its score differs from that of lm-eval’s default.</p>
      {/if}
      {#if data.state !== 'done'}<RunStatus detail={data} {is_over} {is_scored} />{/if}
      {#if task}<RunSummary detail={data} {task} {verdict} />{/if}

      <div class="bar no-print">
        <Tabs label="Parts of this run" {tabs} at={tab} />
        {#if data.state === 'done' && task && (task.has_right_answers !== false || task.output_type === 'generate_until') && !session.lacks('items')}<OtherRuns detail={data} task={task.task} />{/if}
      </div>
      {#if tab === 'details'}<RunDetails detail={data} {is_over} />
      {:else if tab === 'scores'}
        {#if data.state === 'done' || data.partial}
          <section class="card stack tight" aria-label="All scores">
            <JobScores detail={data} />
            {#if data.state === 'done'}<SweepLink job={data.job} model={data.model} />{/if}
          </section>
        {/if}
        {#if data.report && !data.reported}<Reported report={data.report} by={data.by} />{/if}
        {#if data.uploaded && task?.scores.length}<ColumnScores job={data.job} run={data.run} task={task.task} {verdict} />{/if}
        {#if grading && grading.kind !== 'rules'}<GradingFacts {grading} />{/if}
      {:else if task}
        {#if may_have_parts && tab === ''}
          {#if parts.problem?.status === 409}<p class="second small-text">{parts.problem.detail}</p>
          {:else if parts.problem && parts.problem.status !== 403}<ProblemBox problem={parts.problem} what="The table of labels, fields or tools" again={() => void parts.load()} />{/if}
          {#each parts.data?.parts ?? [] as part (part.part)}<PartScores {part} />{/each}
        {/if}
        <ItemExplorer detail={data} {task} {verdict} {is_over} has_map={tab === 'map' || !is_over} has_list={tab !== 'map'} parts={parts.data?.parts} />
      {/if}
    </div>

    <Confirm bind:this={confirm} title="Cancel this job?" act="Cancel job" safe="Keep running" danger={cancel} problem={cancel_problem}>
      <p><bdi>{checkpoint_label(data.model)}</bdi> on {task_names(data)}, run {data.run}.</p>
      <p>{data.settled === 0 ? 'No items are settled yet, so no work is lost.' : `${counted(data.settled, 'item')} ${data.settled === 1 ? 'is' : 'are'} settled. Saved answers and the scores of complete tasks remain viewable. A new run reuses the saved answers.`}</p>
    </Confirm>
  {/snippet}
</Shown>
{#if !detail.data && !detail.is_missing}<h1 class="visually-hidden">Job {short(job)}</h1>{/if}

<style>
  .title { display: flex; flex-wrap: wrap; align-items: center; gap: 0.25rem 0.6rem; min-width: 0; max-width: 100% }
  .title > * { min-width: 0; max-width: 100% }
  .name { overflow-wrap: anywhere }
  .tasks, .model { font-weight: 400; font-size: var(--size-17) }
  .run { gap: 0.75rem }
  .actions { gap: 0.5rem }
  .actions > :global(:is(button, .button)) { padding-inline: 0.6rem; font-size: var(--size-13) }
  .bar { display: grid; grid-template-columns: minmax(max-content, 1fr) auto }
  @media (max-width: 1023px) { .bar { grid-template-columns: minmax(0, 1fr) } }
  @media (max-width: 639px) {
    .run { gap: 0.5rem }
    .title { font-size: var(--size-17); row-gap: 0 }
    .tasks, .model { font-size: var(--size-13) }
  }
</style>
