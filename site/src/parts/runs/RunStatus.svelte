<script lang="ts">
  // The progress of a run that is not done, or why it ended early.
  import Command from '../controls/Command.svelte';
  import type { Schemas } from '../../lib/api.ts';
  import { count, counted, rate } from '../../lib/format.ts';
  import { linked } from '../../lib/linked.ts';
  import { with_query } from '../../lib/router.svelte.ts';
  import { session } from '../../lib/session.svelte.ts';
  import { because, capital, item_path } from '../../lib/words.ts';
  import Linked from '../display/Linked.svelte';
  import Progress from '../display/Progress.svelte';
  import { activity_words, progress_words, time_words } from '../jobs/activity.ts';
  import IncompleteScores from '../jobs/IncompleteScores.svelte';
  import QueuePlace from '../jobs/QueuePlace.svelte';
  let { detail: data, is_over, is_scored }: { detail: Schemas['JobDetail']; is_over: boolean; is_scored: boolean } = $props();

  // The last items that settled may not have been stored.
  function what_is_left(data: Schemas['JobDetail']): string {
    const kept = data.task_details.reduce((sum, task) => sum + (task.counts.settled ?? 0), 0), settled = Math.max(kept, data.settled);
    const sentence = `${data.total === null ? count(settled) : `${count(settled)} of ${count(data.total)}`} items were settled`;
    return kept === 0 ? `${sentence}.` : `${sentence}. You can view ${kept === settled ? 'them' : `${count(kept)} of them`}${data.partial ? '' : ', but the run has no score'}.`;
  }
</script>

<section class={['card', 'standing', data.state]} aria-label="Status">
  {#if data.open && !is_over}
    <p class="big">{counted(data.settled, 'item')} answered</p>
    {#if data.state === 'waiting'}<p><strong>Waiting</strong>{because(data)}</p>{/if}
    <p class="second small-text">The job is open: its submitter adds items until they close it.</p>
  {:else if data.state === 'running' || (data.state === 'waiting' && (data.activity?.answered ?? data.settled) > 0)}
    <div class="row apart baseline"><p class="big">{progress_words(data)}</p><p class="second">{time_words(data)}</p></div>
    <Progress settled={data.settled} answered={data.activity?.answered} total={data.total} label={progress_words(data)} />
    {#if data.activity?.limit && !session.is_local}<p>{capital(data.activity.limit)}.</p>{/if}
    {#if data.state === 'waiting'}<p><strong>Waiting</strong>{because(data)}</p>{/if}
    <p class="row small-text second">
      <span><a href="{with_query({ tab: 'details' })}#machines">{counted(data.machines_at_work, 'machine')}</a> working</span>
      {#if data.items_per_s}<span>{rate(data.items_per_s)} items/s</span>{/if}
      {#each activity_words(data.activity) as words, i (i)}<span>{words}</span>{/each}
      {#if data.unchecked}<span>A provisional score can change until its answers are checked. Until then, an item counts as pending below.</span>
      {:else if is_scored}<span>{data.partial ? `${count(data.partial.scored_tasks)} of ${counted(data.tasks.length, 'task')} scored` : 'A task’s scores appear when all its items are settled.'}</span>{/if}
    </p>
  {:else if data.state === 'waiting'}
    <p class="big">Waiting</p>
    <p>{data.reason === '' ? 'The job was accepted and is being prepared.' : capital(data.reason)}</p>
    {#if data.queue_place === undefined}<p class="second small-text">The job starts automatically as soon as it can. <a href="/join">Lend a machine</a></p>{/if}
  {:else if data.state === 'failed'}
    <p class="big">Failed</p>
    <p><Linked parts={linked(data.reason, data.tasks, (task, number) => item_path(data.job, data.run, task, number))} /></p>
    <p class="second small-text">{what_is_left(data)}</p>
  {:else if data.unfinished}
    {@const [progress, command] = data.reason.split(/(?<=^[^:]*resume it with:) /)}
    <p class="big">{data.unfinished === 'running' ? 'Running' : 'Interrupted'}</p>
    <p class="second">This run is {progress}{command ? '' : '.'}</p>
    {#if command}<Command {command} />{/if}
  {:else if data.state === 'cancelled'}
    <p class="big">Cancelled</p>
    <p class="second">{['', 'cancelled'].includes(data.reason) ? '' : data.reason + '. '}{what_is_left(data)}</p>
  {/if}
  <QueuePlace detail={data} />
  {#if data.partial?.incomplete.length}<IncompleteScores detail={data} incomplete={data.partial.incomplete} />{/if}
</section>

<style>
  .standing { display: flex; flex-direction: column; gap: 0.6rem }
  .big { font-size: var(--size-24); font-weight: 600; letter-spacing: -0.01em }
</style>
