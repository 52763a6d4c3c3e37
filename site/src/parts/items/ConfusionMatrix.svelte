<script lang="ts">
  // How often each target got each answer. A count leads to its answers in the list of items.
  import type { Schemas } from '../../lib/api.ts';
  import { count, counted } from '../../lib/format.ts';
  import Underscored from '../display/Underscored.svelte';
  import { confusion_matrix, confusion_words } from './confusions.ts';
  type Confusion = Schemas['Confusion'];
  // `answers` is the address of a cell's answers, and `list` the id of the element that shows them.
  interface Props { confusions: Confusion[]; chosen: number | undefined; list: string; answers: (cell: Confusion) => string; onopen?: (cell: Confusion) => void }
  let { confusions, chosen, list, answers: path_of, onopen }: Props = $props();

  // The number of cells is the square of the number of labels.
  const kFirstLabels = 10, kMaxLabels = 100;
  // Longer names of columns are turned, unless there are few columns.
  const kMaxLevelCharacters = 40;
  let shows_more = $state(false);
  const limit = $derived(shows_more ? kMaxLabels : kFirstLabels);
  const { label_count, answers, rows } = $derived(confusion_matrix(confusions, limit));
  const is_turned = $derived(answers.reduce((sum, answer) => sum + (answer ?? 'no label').length, 0) > kMaxLevelCharacters);
</script>

<div class={['stack', 'tight', shows_more && 'whole']}>
  <a class="skip small-text" href="#{list}">Skip the confusion matrix</a>
  <div class="scroll">
    <table aria-label="Confusion matrix" class={{ turned: is_turned }}>
      <thead>
        <tr>
          <th scope="col" class="corner">Target ↓ Answer&nbsp;→</th>
          {#each answers as answer (answer)}<th scope="col" class={{ none: answer === null }} title={answer}><bdi><Underscored text={answer ?? 'no label'} /></bdi></th>{/each}
        </tr>
      </thead>
      <tbody>
        {#each rows as { target, total, cells } (target)}
          <tr>
            <th scope="row" title={target}><bdi><Underscored text={target} /></bdi></th>
            {#each cells as one, index (index)}
              <td class={{ diagonal: answers[index] === target }}>
                {#if one}
                  {@const words = `${confusion_words(one)}: ${counted(one.count, 'item')}`}
                  <a href={path_of(one)} onclick={() => onopen?.(one)} data-changes={list} style:--share={one.count / total} title={words} aria-label={words} aria-current={one.cell === chosen ? 'true' : undefined}>{count(one.count)}</a>
                {/if}
              </td>
            {/each}
          </tr>
        {/each}
      </tbody>
    </table>
  </div>
  {#if label_count > kFirstLabels}
    <p class="row caption">
      {#if label_count > limit}The {count(rows.length)} lowest of {count(label_count)} labels, with their commonest answers.{/if}
      <button class="small" aria-expanded={shows_more} onclick={() => (shows_more = !shows_more)}>{shows_more ? 'Show a smaller matrix' : label_count > kMaxLabels ? `Show ${count(kMaxLabels)} labels` : 'Show the whole matrix'}</button>
    </p>
  {/if}
</div>

<style>
  .whole { grid-column: 1 / -1 }
  .skip:not(:focus) { position: absolute; clip-path: inset(50%) }
  .scroll { max-height: 85vh; overflow: auto; scroll-padding: 9rem 0 0 min(12rem, 34vw) }
  table { border-collapse: separate; border-spacing: 0; font-size: var(--size-13) }
  th { position: sticky; padding: 0.3rem 0.4rem; background: var(--card); font-weight: 400 }
  thead th { top: 0; vertical-align: bottom; border-bottom: 1px solid var(--hairline) }
  tbody th, .corner { left: 0; padding-left: 0; text-align: left; border-right: 1px solid var(--hairline) }
  .corner { z-index: 1; color: var(--text-2); font-weight: 600; overflow-wrap: normal }
  bdi { display: block; max-width: min(11.5rem, 32vw) }
  tbody bdi { width: max-content; max-height: 3lh; overflow: hidden; line-height: 1.2 }
  .turned thead bdi { max-height: 10.5rem; margin-inline: auto; writing-mode: vertical-rl; rotate: 180deg; text-align: start; line-height: 1.15; display: inline-block; vertical-align: bottom }
  .none { font-style: italic; color: var(--text-2) }
  td { padding: 0; border: solid var(--hairline); border-width: 0 1px 1px 0; --tint: var(--failed) }
  td.diagonal { background: var(--sunken); --tint: var(--settled) }
  td a { display: grid; place-items: center; min-width: var(--row); min-height: var(--row); padding-inline: 0.25rem; color: var(--text); white-space: nowrap; outline-offset: -2px; background: color-mix(in srgb, var(--tint) calc(8% + 27% * var(--share)), transparent) }
  td:not(.diagonal) a { font-weight: 600 }
  td a:hover, td a[aria-current] { box-shadow: inset 0 0 0 2px var(--text) }
</style>
