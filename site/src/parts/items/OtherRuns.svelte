<script lang="ts">
  // Links from a finished run to the answers that differ in the latest other runs of its questions.
  import { GET, type Schemas } from '../../lib/api.ts';
  import { resource } from '../../lib/resource.svelte.ts';
  import { place } from '../../lib/router.svelte.ts';
  import { run_word } from '../../lib/words.ts';
  import { changed_path, run_label } from '../scores/comparison.ts';
  import { carrying } from '../scores/verdict.ts';
  let { detail, task }: { detail: Schemas['JobDetail']; task: string } = $props();

  const kMaxListed = 3;
  const own = $derived(run_word(detail.job, detail.run));
  const others = resource((signal) => GET('/jobs', { params: { query: { state: ['done'], shares: own, task, limit: kMaxListed + 1 } }, signal }), { identity: () => task });
  const alike = $derived(others.data?.items.filter((other) => other.uploaded === detail.uploaded) ?? []);
  const listed = $derived(alike.slice(0, kMaxListed));
  const by = $derived(place.query.get('by'));
  // The earlier run is A.
  const path = (other: Schemas['Job']) => (other.accepted_at_ms <= detail.accepted_at_ms ? changed_path(other, detail, task, by) : changed_path(detail, other, task, by));
</script>

<nav class="row small-text no-print" aria-label="Answers that changed">
  {#if listed.length > 0}
    <span class="second no-wrap">Answers that changed:</span>
    {#each listed as other (run_word(other.job, other.run))}<a class="cut" href={path(other)} title={run_label(other)} dir="auto">{run_label(other)}</a>{/each}
    {#if alike.length > kMaxListed || others.data?.next}<a class="cut" href={carrying(`/compare?b=${own}&only=changed&view=answers`, place.query, ['by'])}>another run…</a>{/if}
  {/if}
</nav>

<style>
  nav { flex-wrap: nowrap; min-height: 1.75rem }
  a { min-width: 1.5rem; max-width: 14rem; padding-block: 0.25rem }
  @media (min-width: 1024px) { nav { border-bottom: 1px solid var(--hairline) } }
  @media (max-width: 639px) { a:nth-of-type(n + 2) { display: none } }
</style>
