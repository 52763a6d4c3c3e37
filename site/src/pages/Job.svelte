<script lang="ts">
  // How far is it, what goes wrong? The map of its items fills as they settle.
  import Confirm from '../parts/controls/Confirm.svelte';
  import Command from '../parts/controls/Command.svelte';
  import Ident from '../parts/controls/Ident.svelte';
  import ItemExplorer from '../parts/items/ItemExplorer.svelte';
  import JobFiles from '../parts/jobs/JobFiles.svelte';
  import JobScores from '../parts/jobs/JobScores.svelte';
  import JobSettings from '../parts/jobs/JobSettings.svelte';
  import Linked from '../parts/display/Linked.svelte';
  import Missing from '../parts/display/Missing.svelte';
  import ModelLink from '../parts/scores/ModelLink.svelte';
  import Progress from '../parts/display/Progress.svelte';
  import Reasons from '../parts/display/Reasons.svelte';
  import Reported from '../parts/jobs/Reported.svelte';
  import RunActions from '../parts/jobs/RunActions.svelte';
  import Shape from '../parts/display/Shape.svelte';
  import Shown from '../parts/display/Shown.svelte';
  import SweepLink from '../parts/scores/SweepLink.svelte';
  import Timeline from '../parts/jobs/Timeline.svelte';
  import When from '../parts/display/When.svelte';
  import { activity_words } from '../parts/jobs/activity.ts';
  import { with_options } from '../lib/model_options.ts';
  import { session } from '../lib/session.svelte.ts';
  import { GET, POST, answer, type Schemas } from '../lib/api.ts';
  import { with_event } from '../lib/events.ts';
  import { count, counted, percent, rate, short } from '../lib/format.ts';
  import { keep_focus } from '../lib/keep_focus.ts';
  import { linked } from '../lib/linked.ts';
  import { listen } from '../lib/live.svelte.ts';
  import { resource } from '../lib/resource.svelte.ts';
  import { add_to_query, settings_of_run, shots_text } from '../lib/run_settings.ts';
  import { task_names } from '../lib/task_tree.ts';
  import { about, span } from '../lib/time.ts';
  import { because, capital, item_path, kJobWords, progress, run_path, run_word } from '../lib/words.ts';
  import { place, with_query } from '../lib/router.svelte.ts';
  let { params }: { params: Record<string, string> } = $props();

  // A page is made for one path; its parameters do not change while it is there.
  // svelte-ignore state_referenced_locally
  const job = params['job']!, run = params['run'] === undefined ? null : Number(params['run']);
  const detail = resource((signal) => run === null || !Number.isInteger(run)
    ? GET('/jobs/{job}', { params: { path: { job } }, signal })
    : GET('/jobs/{job}/runs/{run}', { params: { path: { job, run } }, signal }));
  const at_run = $derived(detail.data?.run ?? run ?? 1);
  let wants_reasons = $state(false);
  const reasons = resource((signal) => GET('/jobs/{job}/runs/{run}/reasons', { params: { path: { job, run: at_run }, query: { limit: 200 } }, signal }), { when: () => wants_reasons && detail.data !== null });
  // More may have happened than when the run was asked for.
  const happened = $derived(Math.max(detail.data?.reasons ?? 0, reasons.data?.items.length ?? 0));
  let wants_machines = $state(false), machines_from = $state<string>();
  const machines = resource((signal) => GET('/jobs/{job}/runs/{run}/machines', { params: { path: { job, run: at_run }, query: { limit: 100, cursor: machines_from } }, signal }), { when: () => wants_machines && detail.data !== null });
  function list_machines(from: string | undefined, pressed: HTMLElement) {
    machines_from = from;
    keep_focus(pressed, pressed.parentElement?.previousElementSibling);
  }

  const kCalm_ms = 5_000;  // So long a part that is open stays as it is, at least, while the run goes on.
  const is_over = $derived(detail.data !== null && !['running', 'waiting'].includes(detail.data.state));
  // Events only count the scored tasks. Thousands may finish in a minute, so their scores are fetched after a pause.
  let scored_tasks = $state(0);
  const lacks_scores = $derived(!is_over && scored_tasks > (detail.data?.partial?.scored_tasks ?? 0));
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
      if (is_other) detail.again();
      else detail.change((data) => with_event(data, event));
      scored_tasks = event.scored_tasks ?? 0;
      if (wants_reasons) reasons.again(is_other ? 0 : kCalm_ms);
      if (wants_machines) machines.again(is_other ? 0 : kCalm_ms);
    },
    resync: () => detail.again(),
  });

  let confirm = $state<Confirm>();
  let cancel_problem = $state('');
  async function cancel(): Promise<boolean> {
    const got = await answer(POST('/jobs/{job}/runs/{run}/cancel', { params: { path: { job, run: at_run } } }));
    cancel_problem = got?.problem?.detail ?? got?.problem?.title ?? '';
    if (got?.data) detail.data = got.data;
    return got?.data !== undefined;
  }
  const title = $derived.by(() => {
    const data = detail.data;
    if (!data) return `job ${short(job)} · muster`;
    const name = data.name ?? data.model.label ?? data.model.name;
    return data.state === 'running' && !data.open ? `${percent(data.settled, data.total)} ${name}` : `${kJobWords[data.state]}: ${name} · muster`;
  });
  const is_scored = $derived(detail.data?.task_details.some((task) => task.output_type !== 'unscored' || task.scores.length > 0) ?? false);
  const below = $derived(detail.data?.task_details.reduce((sum, task) => sum + (task.counts.below ?? 0), 0) ?? 0);
  const kMaxDisputed = 5;  // Tasks that the status line names.
  const disputed = $derived(detail.data?.task_details.filter((task) => (task.counts.disagreed ?? 0) > 0) ?? []);

  const parts_of = ({ job, run, tasks }: Schemas['JobDetail'], text: string) => linked(text, tasks, (task, number) => item_path(job, run, task, number));

  const local_command = (command: string) => command.replace(/^muster run/, '$& --local').replace(/ --redundancy \w+$/, '');
  const form_settings = $derived(settings_of_run(detail.data?.run_settings ?? {}));
  // The form, filled in with what was asked, of the very same weights.
  function again_path(data: Schemas['JobDetail']): string {
    const query = new URLSearchParams({ model: `${data.model.name}@${data.model.commit}`, tasks: (data.selection ?? data.tasks).join(',') });
    if (data.limit !== null) query.set('limit', String(data.limit));
    const shots = shots_text(data.shots_to_repeat, data.task_fewshot);
    if (shots !== '') query.set('shots', shots);
    query.set('votes', data.adaptive ? 'auto' : String(data.votes_wanted));
    if (data.private) query.set('private', '1');
    if (form_settings) add_to_query(form_settings, query);
    return `/submit?${query}`;
  }
  // Of a run that ended early. What settled last may not have been told any more.
  function what_is_left(data: Schemas['JobDetail']): string {
    const kept = data.task_details.reduce((sum, task) => sum + (task.counts.settled ?? 0), 0), settled = Math.max(kept, data.settled);
    const sentence = `${data.total === null ? count(settled) : `${count(settled)} of ${count(data.total)}`} items were settled`;
    return kept === 0 ? `${sentence}.` : `${sentence}. You can view ${kept === settled ? 'them' : `${count(kept)} of them`}${data.partial ? '' : ', but the run has no score'}.`;
  }
</script>

<svelte:head><title>{title}</title></svelte:head>

<Shown of={detail} what="This job" bars={6}>
  {#snippet missing(problem)}<Missing {problem} what="job" asked={job} />{/snippet}
  {#snippet children(data)}
    <header class="stack tight">
      <div class="row apart">
        <h1 class="title"><Shape of={data.state} size={18} /> {#if data.name !== undefined}<bdi class="name">{data.name}</bdi>{/if} <span class={{ model: data.name !== undefined }}><ModelLink model={data.model} with_commit /></span> <span class="tasks second" dir="auto">{task_names(data, 6)}</span></h1>
        <div class="row no-print">
          {#if data.can_cancel}<button onclick={() => ((cancel_problem = ''), confirm?.ask())}>Cancel</button>{/if}
          {#if is_over && data.state !== 'done' && !data.model.is_directory && !data.model.options && !data.uploaded && form_settings && !session.lacks('submit')}<a class="button" href={again_path(data)}>Run again</a>{/if}
          {#if data.state === 'done' && is_scored && !session.lacks('items')}<a class="button" href="/compare?a={run_word(data.job, data.run)}">Compare with…</a>{/if}
          {#if data.can_change}<RunActions detail={data} {is_over} changed={(fresh) => (detail.data = fresh)} />{/if}
        </div>
      </div>
      <p class="facts second small-text">
        <span class="job">job <Ident id={data.job} what="job" /></span><span>run {data.run}{#if data.runs.length > 1}{' of '}<a href="#runs">{data.runs.length}</a>{/if}</span>
        {#if data.private}<strong>private: only its owner and operators see it</strong>{/if}
        {#if data.by}<span>by <span class="by" dir="auto" title={data.by.name}>{data.by.name}</span></span>{/if}
        <span>submitted <When ms={data.accepted_at_ms} /></span><span style:overflow-wrap="anywhere">{with_options(data.model.dtype, data.model)}</span>
        {#if !session.is_local}<span>{data.adaptive ? 'trusted machines answer alone' : `${counted(data.votes_wanted, 'vote')} per item`}{below > 0 && !data.adaptive ? ` requested; ${counted(below, 'item')} had fewer` : ''}</span>{/if}
        {#if data.limit !== null}<span>limit {data.limit}</span>{/if}
      </p>
    </header>

    {#if place.query.get('notice') === 'zero-shot' && data.shots_to_repeat === 0}
      <p class="card" role="status">The pool cannot get the few-shot examples of tinyHellaswag, so it runs 0-shot. Its score differs from that of lm-eval’s default.</p>
    {/if}
    <section class={['card', 'standing', data.state]} aria-label="Status">
      {#if data.open && !is_over}
        <p class="big">{counted(data.settled, 'item')} answered</p>
        {#if data.state === 'waiting'}<p><strong>Waiting</strong>{because(data)}</p>{/if}
        <p class="second small-text">The job is open: its submitter adds items until they close it.</p>
      {:else if data.state === 'running' || (data.state === 'waiting' && data.settled > 0)}
        <div class="row apart baseline"><p class="big">{progress(data.settled, data.total)}</p><p class="second">{data.seconds_left === null ? '' : about(data.seconds_left)}</p></div>
        <Progress settled={data.settled} total={data.total} label={progress(data.settled, data.total)} />
        {#if data.state === 'waiting'}<p><strong>Waiting</strong>{because(data)}</p>{/if}
        <p class="row small-text second">
          <span><a href="#machines" onclick={() => (wants_machines = true)}>{counted(data.machines_at_work, 'machine')}</a> working</span>
          {#if data.items_per_s}<span>{rate(data.items_per_s)} items/s</span>{/if}
          {#each activity_words(data.activity) as words, i (i)}<span>{words}</span>{/each}
          {#if is_scored}<span>{data.partial ? `${count(data.partial.scored_tasks)} of ${counted(data.tasks.length, 'task')} scored` : 'A task’s scores appear when all its items are settled.'}</span>{/if}
        </p>
      {:else if data.state === 'waiting'}
        <p class="big">Waiting</p>
        <p>{data.reason === '' ? 'The job was accepted and is being prepared.' : capital(data.reason)}</p>
        <p class="second small-text">The job starts automatically as soon as it can. <a href="/join">Lend a machine</a></p>
      {:else if data.state === 'failed'}
        <p class="big">Failed</p>
        <p><Linked parts={parts_of(data, data.reason)} /></p>
        <p class="second small-text">{what_is_left(data)}</p>
      {:else if data.state === 'cancelled'}
        <p class="big">Cancelled</p>
        <p class="second">{['', 'cancelled'].includes(data.reason) ? '' : data.reason + '. '}{what_is_left(data)}</p>
      {:else}
        <p class="row apart baseline"><span class="big">Done</span><span class="second small-text">{counted(data.settled, 'item')}{data.ended_at_ms === null ? '' : ` in ${span((data.ended_at_ms - data.accepted_at_ms) / 1000)}`}{disputed.length > 0 ? '; machines disagreed on ' : ''}{#each disputed.slice(0, kMaxDisputed) as { task, counts }, i (task)}{i > 0 ? ', ' : ''}<a href={with_query({ task, only: 'disagreed', q: null, from: null })} data-changes="list">{counted(counts.disagreed ?? 0, 'item')}{disputed.length > 1 ? ` of ${task}` : ''}</a>{/each}{disputed.length > kMaxDisputed ? ` and items of ${counted(disputed.length - kMaxDisputed, 'more task')}` : ''}</span></p>
        <JobScores detail={data} />
        <SweepLink job={data.job} model={data.model} />
      {/if}
      {#if data.partial}<JobScores detail={data} />{/if}
    </section>

    <JobSettings settings={data.run_settings ?? {}} />
    {#if data.report && !data.reported}<Reported report={data.report} by={data.by} />{/if}
    {#if data.timeline && !session.is_local}<Timeline timeline={data.timeline} />{/if}

    {#snippet more()}
      <div class="columns">
        <div class="stack">
          <details class="card" bind:open={wants_reasons}>
            <summary><h2>Event log ({count(happened)})</h2></summary>
            {#if happened === 0}<p class="second">{data.runs.some((other) => other.run > data.run) ? 'Events are kept only for a job’s latest run.' : 'No delays or rejected answers were recorded.'}</p>
            {:else}<Shown of={reasons} what="The event log">{#snippet children(page)}<Reasons reasons={page.items} of_job parts={(text) => parts_of(data, text)} />{/snippet}</Shown>{/if}
          </details>
          {#if !session.lacks('shares')}<details class="card" id="machines" bind:open={wants_machines}>
            <summary><h2>Machines</h2></summary>
            <Shown of={machines} what="The list of machines">
              {#snippet children(page)}
                {#if page.items.length === 0}<p class="second">{is_over ? 'No answers were recorded.' : 'Machines appear here as items are settled.'}</p>
                {:else}
                  <table class="table">
                    <thead><tr><th>Machine</th><th class="right">Items</th><th class="right">Agreed</th><th class="right">Outvoted</th><th>Status</th></tr></thead>
                    <tbody>
                      {#each page.items as share (share.machine)}
                        <tr><td><a class="mono" href="/machines/{share.machine}">{short(share.machine)}</a></td><td class="right">{count(share.items)}</td><td class="right">{count(share.items_agreed)}</td><td class="right">{count(share.items_charged)}</td><td>{share.is_lent ? 'working' : ''}</td></tr>
                      {/each}
                    </tbody>
                  </table>
                {/if}
                {#if page.next !== null || machines_from !== undefined}
                  <p class="row more">
                    {#if machines_from !== undefined}<button class="small" onclick={(event) => list_machines(undefined, event.currentTarget)}>First</button>{/if}
                    {#if page.next !== null}<button class="small" onclick={(event) => list_machines(page.next ?? undefined, event.currentTarget)}>Next</button>{/if}
                  </p>
                {/if}
              {/snippet}
            </Shown>
          </details>{/if}
        </div>
        <div class="stack">
          <section class="card stack tight">
            {#if data.command === ''}
              <h2>{session.is_local ? 'Files' : 'Uploaded job'}</h2>
              {#if !session.is_local}<p class="second small-text">The submitter built these requests with the lm-eval plugin or from a file. The same command on the same input attaches to this job.</p>{/if}
            {:else}
              <h2>Equivalent command</h2>
              <Command command={session.is_local ? local_command(data.command) : data.command} />
              {#if data.uploaded}<p class="second small-text">The submitter’s machine built these tasks. They may also need --include_path, --confirm_run_unsafe_code or access to their data.</p>{/if}
              {#if data.command_is_redacted}<p class="second small-text">Only the job’s owner and operators see where the model’s files are{data.uploaded ? ', and the system prompt' : ''}. Replace the paths with those of your own copy.</p>{/if}
            {/if}
            {#if !session.lacks('items')}<JobFiles detail={data} />{/if}
          </section>
          {#if data.runs.length > 1}
            <section class="card" id="runs">
              <h2>Runs of this job</h2>
              <ul class="plain-list stack tight">
                {#each data.runs as other (other.run)}
                  <li class="row small-text"><Shape of={other.state} />{#if other.run === data.run}<strong>run {other.run}</strong>{:else}<a href={run_path(data.job, other.run)}>run {other.run}</a>{/if}<span>{other.state}</span><span class="second"><When ms={other.accepted_at_ms} /></span></li>
                {/each}
              </ul>
            </section>
          {/if}
        </div>
      </div>
    {/snippet}
    {#if data.task_details.length > 0 && (data.total !== null || data.settled > 0) && !session.lacks('items')}<ItemExplorer detail={data} {is_over} children={more} />{:else}{@render more()}{/if}

    <Confirm bind:this={confirm} title="Cancel this job?" act="Cancel job" safe="Keep running" danger={cancel} problem={cancel_problem}>
      <p><bdi>{data.model.label ?? data.model.name}</bdi> on {task_names(data)}, run {data.run}.</p>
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
  .job { display: inline-flex; align-items: center; gap: 0.4rem }
  .facts { display: flex; flex-wrap: wrap; gap: 0.1rem 1.25rem; align-items: center }
  .by { display: inline-block; max-width: 16rem; overflow: hidden; text-overflow: ellipsis; white-space: nowrap; vertical-align: bottom }
  .standing { display: flex; flex-direction: column; gap: 0.6rem }
  .big { font-size: var(--size-24); font-weight: 600; letter-spacing: -0.01em }
  .more { margin-top: 0.75rem }
  summary { cursor: pointer }
  summary h2 { display: inline; margin: 0 }
  details[open] summary { margin-bottom: 0.75rem }
</style>
