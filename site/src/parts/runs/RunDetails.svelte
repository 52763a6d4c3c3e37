<script lang="ts">
  // How a run was made: its settings, votes, machines, log, command and files.
  import { GET, type Schemas } from '../../lib/api.ts';
  import { count, counted } from '../../lib/format.ts';
  import { keep_focus } from '../../lib/keep_focus.ts';
  import { linked } from '../../lib/linked.ts';
  import { listen } from '../../lib/live.svelte.ts';
  import { with_options } from '../../lib/model_options.ts';
  import { resource } from '../../lib/resource.svelte.ts';
  import { with_query } from '../../lib/router.svelte.ts';
  import { session } from '../../lib/session.svelte.ts';
  import { item_path, run_path } from '../../lib/words.ts';
  import Command from '../controls/Command.svelte';
  import Ident from '../controls/Ident.svelte';
  import Reasons from '../display/Reasons.svelte';
  import Shape from '../display/Shape.svelte';
  import Shown from '../display/Shown.svelte';
  import When from '../display/When.svelte';
  import { kNoFilter } from '../items/filters.ts';
  import JobFiles from '../jobs/JobFiles.svelte';
  import JobSettings from '../jobs/JobSettings.svelte';
  import Timeline from '../jobs/Timeline.svelte';
  import MachineName from '../display/MachineName.svelte';
  let { detail: data, is_over }: { detail: Schemas['JobDetail']; is_over: boolean } = $props();

  const kMinReload_ms = 5_000, kMaxDisputed = 5;
  const job = $derived(data.job), run = $derived(data.run), run_state = $derived(data.state);
  let wants_reasons = $state(false), wants_machines = $state(location.hash === '#machines'), machines_from = $state<string>();
  const reasons = resource((signal) => GET('/jobs/{job}/runs/{run}/reasons', { params: { path: { job, run }, query: { limit: 200 } }, signal }), { when: () => wants_reasons, identity: () => run_state });
  const machines = resource((signal) => GET('/jobs/{job}/runs/{run}/machines', { params: { path: { job, run }, query: { limit: 100, cursor: machines_from } }, signal }), { when: () => wants_machines, identity: () => run_state });
  listen(() => (is_over ? [] : [`job:${job}`]), {
    job: () => {
      if (wants_reasons) reasons.again(kMinReload_ms);
      if (wants_machines) machines.again(kMinReload_ms);
    },
  });
  function list_machines(from: string | undefined, pressed: HTMLElement) {
    machines_from = from;
    keep_focus(pressed, pressed.parentElement?.previousElementSibling);
  }
  // The log may be newer than the run's count.
  const happened = $derived(Math.max(data.reasons, reasons.data?.items.length ?? 0));
  const below = $derived(data.task_details.reduce((sum, task) => sum + (task.counts.below ?? 0), 0));
  const disputed = $derived(data.task_details.filter((one) => (one.counts.disagreed ?? 0) > 0));
  const local_command = (command: string) => command.replace(/^muster run/, '$& --local').replace(/ --redundancy \w+$/, '');
</script>

<p class="facts second small-text">
  <span class="job">job <Ident id={data.job} what="job" /></span><span>run {data.run}{#if data.runs.length > 1}&nbsp;of&nbsp;<a href="#runs">{data.runs.length}</a>{/if}</span>
  {#if data.by}<span>by <span class="by" dir="auto" title={data.by.name}>{data.by.name}</span></span>{/if}
  <span>submitted <When ms={data.accepted_at_ms} /></span><span style:overflow-wrap="anywhere">{with_options(data.model.dtype, data.model)}</span>
  {#if !session.is_local}<span>{data.trusted_alone ? 'trusted machines answer alone' : data.adaptive ? 'proven machines answer alone' : `${counted(data.votes_wanted, 'vote')} per item`}{below > 0 && !data.adaptive && !data.trusted_alone ? ` requested; ${counted(below, 'item')} had fewer` : ''}</span>{/if}
  {#if data.limit !== null}<span>limit {data.limit}</span>{/if}
  {#if data.subset}<span>subset {data.subset}</span>{/if}
  {#if data.full_run}<span>{data.full_run}</span>{/if}
</p>
{#if disputed.length > 0}
  <p class="second small-text">Machines disagreed on {#each disputed.slice(0, kMaxDisputed) as one, i (one.task)}{i > 0 ? ', ' : ''}<a href={with_query({ ...kNoFilter, task: one.task, only: 'disagreed', tab: null })}>{counted(one.counts.disagreed ?? 0, 'item')}{disputed.length > 1 ? ` of ${one.task}` : ''}</a>{/each}{disputed.length > kMaxDisputed ? ` and items of ${counted(disputed.length - kMaxDisputed, 'more task')}` : ''}</p>
{/if}
<JobSettings settings={data.run_settings ?? {}} />
<div class="columns">
  <div class="stack">
    <details class="card" bind:open={wants_reasons}>
      <summary><h2>Event log ({count(happened)})</h2></summary>
      {#if happened === 0}<p class="second">{data.runs.some((other) => other.run > data.run) ? 'Events are kept only for a job’s latest run.' : 'No delays or rejected answers were recorded.'}</p>
      {:else}<Shown of={reasons} what="The event log">{#snippet children(page)}<Reasons reasons={page.items} of_job parts={(text) => linked(text, data.tasks, (task, number) => item_path(job, run, task, number))} />{/snippet}</Shown>{/if}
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
                  <tr><td><a href="/machines/{share.machine}"><MachineName machine={share.machine} /></a></td><td class="right">{count(share.items)}</td><td class="right">{count(share.items_agreed)}</td><td class="right">{count(share.items_charged)}</td><td>{share.is_lent ? 'working' : ''}</td></tr>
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
{#if data.timeline && !session.is_local}<Timeline timeline={data.timeline} />{/if}

<style>
  .job { display: inline-flex; align-items: center; gap: 0.4rem }
  .facts { display: flex; flex-wrap: wrap; gap: 0.1rem 1.25rem; align-items: center }
  .by { display: inline-block; max-width: 16rem; overflow: hidden; text-overflow: ellipsis; white-space: nowrap; vertical-align: bottom }
  .more { margin-top: 0.75rem }
  summary { cursor: pointer }
  summary h2 { display: inline; margin: 0 }
  details[open] summary { margin-bottom: 0.75rem }
</style>
