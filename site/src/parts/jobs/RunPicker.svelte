<script lang="ts">
  // Picks a run: typing searches done runs, and for B only those that share items with A. The task that was compared is
  // not kept: another pair need not have it in common.
  import { untrack } from 'svelte';
  import { GET, answer, type Schemas } from '../../lib/api.ts';
  import { checkpoint_label, with_options } from '../../lib/model_options.ts';
  import { task_names } from '../../lib/task_tree.ts';
  import { local } from '../../lib/time.ts';
  import { part_asked, run_word } from '../../lib/words.ts';
  import { go, place, with_query } from '../../lib/router.svelte.ts';
  let { side, chosen, name, other }: { side: 'a' | 'b'; chosen: string | null; name: string | null; other: string | null } = $props();

  let q = $state('');
  let offered = $state.raw<Schemas['Job'][]>([]);
  let says = $state('');
  let timer: ReturnType<typeof setTimeout> | undefined;
  const role = $derived(side === 'a' ? 'Baseline' : 'Candidate');

  let latest = 0;  // Search: an answer that comes after the next one's is old.
  async function search() {
    const number = ++latest;
    const got = await answer(GET('/jobs', { params: { query: { state: ['done'], q: q.trim() === '' ? undefined : q.trim(), shares: other ?? undefined, limit: 50 } } }));
    if (number !== latest) return;
    offered = got?.data?.items ?? [];
    const none = q.trim() !== '' ? 'No runs match this search.' : other === null ? 'No runs have finished yet.' : got?.data?.next ? 'None of the latest runs shares these items. Search by name.' : 'No other run shares these items.';
    says = got?.problem?.detail ?? (got?.data && offered.length === 0 ? none : '');
  }
  $effect(() => {
    void other;
    untrack(() => void search());  // What is typed waits for its pause.
  });
  function typed() {
    clearTimeout(timer);
    timer = setTimeout(() => void search(), 250);
  }
  // One model may have many runs: of other weights, in other numbers, of fewer items.
  const label = ({ model, accepted_at_ms, ...job }: Schemas['Job']) =>
    `${job.name === undefined ? '' : `${job.name} · `}${checkpoint_label(model)} @${model.commit.slice(0, 4)} ${with_options(model.dtype, model)} · ${task_names(job)}${part_asked(job)} · ${local(accepted_at_ms)}${job.settings_label ? ` · ${job.settings_label}` : ''}`;
</script>

<div class="picker">
  <label for="run-{side}">{role}</label>
  <input type="search" aria-label="Search runs for the {role.toLowerCase()}" placeholder="Search by name or model" bind:value={q} oninput={typed} maxlength="200" />
  <select id="run-{side}" value={chosen ?? ''} onchange={(event) => go(with_query({ [side]: event.currentTarget.value, task: null, among: null, group: null, part: null, only: place.query.get('only') === 'changed' ? 'changed' : null }))}>
    <option value="">Select a run</option>
    {#if chosen && !offered.some((job) => run_word(job.job, job.run) === chosen)}<option value={chosen}>{name ?? chosen}</option>{/if}
    {#each offered as job (job.job + job.run)}<option value={run_word(job.job, job.run)}>{label(job)}</option>{/each}
  </select>
  <span class="caption" role="status">{says}</span>
</div>

<style>
  .picker { display: flex; flex-direction: column; gap: 0.25rem; min-width: 0 }
  select { width: 100%; text-overflow: ellipsis }
  .caption:empty { display: none }
</style>
