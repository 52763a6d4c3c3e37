<script lang="ts">
  // The texts that two runs generated, side by side. A question on which they agree is folded, unless a filter chose it.
  import type { Schemas } from '../../lib/api.ts';
  import { item_path } from '../../lib/words.ts';
  import { run_label } from '../scores/comparison.ts';
  import ComparedText from './ComparedText.svelte';
  interface Props { items: Schemas['CompareItem'][]; a: Schemas['CompareSide']; b: Schemas['CompareSide']; task: string; by_muster: boolean; is_filtered: boolean }
  let { items, a, b, task, by_muster, is_filtered }: Props = $props();

  const marked_by = $derived(items.flatMap((item) => [item.a.text, item.b.text]).find((text) => text?.marked.answer)?.grade);
  function outcome({ a: of_a, b: of_b }: Schemas['CompareItem']): string {
    if (of_a.right === of_b.right) return of_a.right ? 'Both correct' : 'Both wrong';
    return `Only ${of_a.right ? 'A' : 'B'} correct`;
  }
</script>

{#if marked_by}<p class="second small-text">Underlined: the answer that {marked_by.scorer === undefined ? 'the main metric' : 'muster_acc'} found.</p>{/if}
<ul class="plain-list">
  {#each items as item (item.number)}
    <li>
      <details open={is_filtered || item.a.right !== item.b.right}>
        <summary><span class="second">{item.number}</span> <bdi>{item.question || 'Text not shown'}</bdi> <span class="second small-text no-wrap">{outcome(item)}</span></summary>
        {#if item.target}<p class="small-text"><span class="second">Target:</span> <bdi>{item.target}</bdi></p>{/if}
        <div class="pair">
          <ComparedText letter="A" name={run_label(a)} answer={item.a} href={item_path(a.job, a.run, task, item.a.samples?.first ?? item.number)} {by_muster} />
          <ComparedText letter="B" name={run_label(b)} answer={item.b} href={item_path(b.job, b.run, task, item.b.samples?.first ?? item.number)} {by_muster} />
        </div>
      </details>
    </li>
  {/each}
</ul>

<style>
  li { padding-block: 0.4rem; border-top: 1px solid var(--hairline) }
  summary { cursor: pointer; padding-block: 0.25rem }
  summary bdi { margin-inline: 0.35rem }
  .pair { display: grid; grid-template-columns: repeat(2, minmax(0, 1fr)); gap: 0.5rem 1.5rem; align-items: start; margin-block: 0.35rem 0.5rem }
  @media (max-width: 639px) { .pair { grid-template-columns: minmax(0, 1fr) } }
</style>
