<script lang="ts">
  // Links from a finished run to the answers that differ in the latest other runs of its questions.
  import { GET, type Schemas } from '../../lib/api.ts';
  import { resource } from '../../lib/resource.svelte.ts';
  import { run_word } from '../../lib/words.ts';
  import { changed_path, run_label } from '../scores/comparison.ts';
  // A chat model's answers often all fail the main metric, so the links use muster_acc if the task has it.
  let { detail, task, by_muster }: { detail: Schemas['JobDetail']; task: string; by_muster: boolean } = $props();

  const kMaxListed = 4;
  const own = $derived(run_word(detail.job, detail.run));
  const others = resource((signal) => GET('/jobs', { params: { query: { state: ['done'], shares: own, task, limit: 20 } }, signal }), { identity: () => task });
  // Tasks are matched by their names, and different people's files can have the same name.
  const alike = $derived(others.data?.items.filter((other) => other.uploaded === detail.uploaded && (!detail.uploaded || other.by?.name === detail.by?.name)) ?? []);
  const listed = $derived(alike.slice(0, kMaxListed));
  // The earlier run is A.
  const path = (other: Schemas['Job']) => (other.accepted_at_ms <= detail.accepted_at_ms ? changed_path(other, detail, task, by_muster) : changed_path(detail, other, task, by_muster));
</script>

<nav class="row small-text no-print" aria-label="Answers that changed">
  {#if listed.length > 0}
    <span class="second">Answers that changed, compared with</span>
    {#each listed as other (run_word(other.job, other.run))}<a class="cut" href={path(other)} dir="auto">{run_label(other)}</a>{/each}
    {#if alike.length > kMaxListed || others.data?.next}<a href="/compare?b={own}&only=changed{by_muster ? '&by=muster' : ''}">another run…</a>{/if}
  {/if}
</nav>

<style>
  nav { min-height: 1.5rem; row-gap: 0 }
  a { max-width: 100%; padding-block: 0.25rem }
</style>
