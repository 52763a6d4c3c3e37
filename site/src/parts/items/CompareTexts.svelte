<script lang="ts">
  // The texts that two runs generated, side by side. A question on which they agree is folded, unless a filter chose it.
  import type { Schemas } from '../../lib/api.ts';
  import { place } from '../../lib/router.svelte.ts';
  import { item_path } from '../../lib/words.ts';
  import { split_at_images } from '../images/images.ts';
  import Picture from '../images/Picture.svelte';
  import WithImages from '../images/WithImages.svelte';
  import { carrying } from '../scores/verdict.ts';
  import { is_partly_right } from './grades.ts';
  import ComparedText from './ComparedText.svelte';
  interface Props { items: Schemas['CompareItem'][]; a: Schemas['CompareSide']; b: Schemas['CompareSide']; names: [string, string]; task: string; verdict: string | null; is_filtered: boolean }
  let { items, a, b, names, task, verdict, is_filtered }: Props = $props();

  const marked_by = $derived(items.flatMap((item) => [item.a.text, item.b.text]).find((text) => text?.marked.answer)?.grade);
  const path = (side: Schemas['CompareSide'], number: number) => carrying(item_path(side.job, side.run, side.task ?? task, number), place.query, ['by']);
  const is_right_or_wrong = (answer: Schemas['CompareAnswer']) => !is_partly_right(answer) && (verdict === 'lm_eval' || (verdict !== null && answer.text?.grade?.cause !== 'not_graded'));
  const whole_text = ({ text }: Schemas['CompareAnswer']) => (text && !text.is_shortened ? text.marked.before + text.marked.answer + text.marked.after : null);
  function outcome({ a: of_a, b: of_b }: Schemas['CompareItem']): string {
    if (verdict === null && !of_a.samples && !of_b.samples && whole_text(of_a) !== null && whole_text(of_a) === whole_text(of_b)) return 'Same text';
    if (!is_right_or_wrong(of_a) || !is_right_or_wrong(of_b)) return '';
    if (of_a.right === of_b.right) return of_a.right ? 'Both right' : 'Both wrong';
    return `Only ${names[of_a.right ? 0 : 1]} right`;
  }
</script>

{#if marked_by}<p class="second small-text">Underlined: the answer that {marked_by.scorer === undefined ? 'lm-eval’s metric' : 'muster_acc'} found.</p>{/if}
<ul class="plain-list">
  {#each items as item (item.number)}
    {@const digests = split_at_images(item.question).flatMap(({ digest }) => digest ?? [])}
    <li>
      <details open={outcome(item) === '' || (verdict !== null && (is_filtered || item.a.right !== item.b.right))}>
        <summary><span class="second">{item.number}</span> <bdi><WithImages text={item.question || 'Text not shown'} runs={[a, b]} is_small is_link={false} /></bdi> <span class="second small-text outcome">{outcome(item)}</span></summary>
        {#if digests.length > 0}<div class="images">{#each digests as digest, index (index)}<Picture {digest} runs={[a, b]} />{/each}</div>{/if}
        {#if item.target}<p class="small-text"><span class="second">Target:</span> <bdi>{item.target}</bdi></p>{/if}
        <div class="pair">
          <ComparedText is_first name={names[0]} answer={item.a} href={path(a, item.a.samples?.first ?? item.number)} {verdict} />
          <ComparedText name={names[1]} answer={item.b} href={path(b, item.b.samples?.first ?? item.number_b ?? item.number)} {verdict} />
        </div>
      </details>
    </li>
  {/each}
</ul>

<style>
  li { padding-block: 0.4rem; border-top: 1px solid var(--hairline) }
  summary { cursor: pointer; padding-block: 0.25rem }
  summary bdi { margin-inline: 0.35rem }
  .images { --image-height: 11rem; display: flex; flex-wrap: wrap; gap: 0 0.5rem }
  .outcome { display: inline-block }
  .pair { display: grid; grid-template-columns: repeat(2, minmax(0, 1fr)); gap: 0.5rem 1.5rem; align-items: start; margin-block: 0.35rem 0.5rem }
  @media (max-width: 639px) { .pair { grid-template-columns: minmax(0, 1fr) } }
</style>
