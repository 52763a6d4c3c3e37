<script lang="ts">
  // A run's files, as `muster run --output_path` writes them, and how to cite it.
  import ByTask from './ByTask.svelte';
  import Copy from '../controls/Copy.svelte';
  import Underscored from '../display/Underscored.svelte';
  import { with_link_keys } from '../../lib/access/link_keys.ts';
  import { GET, answer, type Schemas } from '../../lib/api.ts';
  import { session } from '../../lib/session.svelte.ts';
  let { detail }: { detail: Schemas['JobDetail'] } = $props();
  const base = $derived(`/api/v1/jobs/${detail.job}/runs/${detail.run}/files`);
  let cite = $state.raw<Schemas['Cite'] | null>(null);
  let problem = $state('');
  const kMaxListed = 6;
  const is_partial = $derived(['failed', 'cancelled'].includes(detail.state));
  const grading = $derived(detail.gradings?.find((one) => one.shown && one.verdict !== 'default'));
  const query = $derived(is_partial ? '?partial=true' : grading ? `?verdict=${encodeURIComponent(grading.verdict)}` : '');
  const sampled = $derived(session.lacks('samples') ? [] : detail.task_details.filter((task) => (task.is_public || task.is_readable === true || detail.is_readable !== false) && (!is_partial || task.digest !== null)));

  async function ask(event: ToggleEvent) {
    if (event.newState !== 'open' || cite) return;
    const got = await answer(GET('/jobs/{job}/runs/{run}/cite', { params: { path: { job: detail.job, run: detail.run } } }));
    cite = got?.data ?? null;
    problem = got?.problem?.detail ?? '';
  }
</script>

{#snippet samples(tasks: Schemas['JobTask'][])}
  {#each tasks as task (task.task)}
    <li><a href={with_link_keys(`${base}/samples/${encodeURIComponent(task.task)}.jsonl${query}`)} download><Underscored text="samples_{task.task}" /><wbr />.jsonl</a> <span class="second">prompts and answers{is_partial && task.counts.settled !== task.items ? ', incomplete' : ''}</span></li>
  {/each}
{/snippet}

{#if detail.state === 'done' || is_partial}
  <ul class="plain-list">
    {#if !is_partial || detail.partial}<li><a href={with_link_keys(`${base}/results.json${query}`)} download>results.json</a> <span class="second">{is_partial ? 'partial ' : ''}results in lm-eval’s format</span></li>{/if}
    {#if sampled.length <= kMaxListed}{@render samples(sampled)}{/if}
  </ul>
  {#if sampled.length > kMaxListed}
    <details>
      <summary>Samples of {sampled.length} tasks</summary>
      <ByTask rows={sampled} label="Search samples by task" step={60}>{#snippet children(shown)}<ul class="plain-list">{@render samples(shown)}</ul>{/snippet}</ByTask>
    </details>
  {/if}
{/if}
{#if detail.state === 'done' && (!detail.uploaded || session.is_local)}
  <details ontoggle={ask}>
    <summary>Cite</summary>
    {#if cite}
      <p class="cite small-text">{cite.text}</p>
      <p class="row"><Copy text={cite.text} what="the text" label="Copy text" /><Copy text={cite.bibtex} what="BibTeX" label="Copy BibTeX" /></p>
    {:else if problem !== ''}<p role="alert">{problem}</p>{/if}
  </details>
{/if}

<style>
  ul { font-size: var(--size-13); display: flex; flex-direction: column; gap: 0.25rem }
  summary { cursor: pointer; font-size: var(--size-13) }
  .cite { background: var(--sunken); padding: 0.5rem 0.75rem; border-radius: 6px; margin: 0.5rem 0; white-space: pre-wrap }
</style>
