<script lang="ts">
  // The newest settled item: a question, what the model finds likeliest, and who agrees. The one thing no other site has.
  import type { Schemas } from '../../lib/api.ts';
  import { checkpoint_label } from '../../lib/model_options.ts';
  import { now } from '../../lib/now.svelte.ts';
  import { agreement, item_path, settled_title } from '../../lib/words.ts';
  import ChoiceMark from './ChoiceMark.svelte';
  import Pips from './Pips.svelte';
  import When from '../display/When.svelte';
  let { item }: { item: Schemas['SettledItem'] } = $props();
</script>

<section class="card" aria-live="off">
  <div class="row apart baseline"><h2>{settled_title(item.at_ms, now.ms)}</h2><span class="small-text second"><When ms={item.at_ms} /></span></div>
  <p class="small-text second cut"><a href={item_path(item.job, item.run, item.task, item.number)}>{item.task} item {item.number}</a> · <span title={checkpoint_label(item.model)} dir="auto">{checkpoint_label(item.model)}</span></p>
  <p class="question" dir="auto">{item.question}</p>
  <ol class="plain-list">
    {#each item.choices.slice(0, 6) as choice, i (i)}
      <li class:chosen={i === item.chosen}>
        <span class="label">{choice.label}</span>
        <span class="text" dir="auto">{choice.text}</span>
        <ChoiceMark chosen={i === item.chosen} correct={i === item.gold} />
      </li>
    {/each}
  </ol>
  <p class="row small-text"><span aria-hidden="true"><Pips votes={item.votes} bare /></span><span>{agreement(item.votes)}</span></p>
</section>

<style>
  .card { display: flex; flex-direction: column; gap: 0.6rem }
  h2 { margin: 0 }
  .question { display: -webkit-box; -webkit-box-orient: vertical; -webkit-line-clamp: 3; line-clamp: 3; overflow: hidden }
  li { display: grid; grid-template-columns: 1.25rem minmax(0, 1fr) auto; gap: 0.5rem; padding: 0.2rem 0.5rem; border-radius: 4px; font-size: var(--size-13); align-items: baseline }
  .chosen { background: var(--selected) }
  .label { font-weight: 600 }
  .text { display: -webkit-box; -webkit-box-orient: vertical; -webkit-line-clamp: 2; line-clamp: 2; overflow: hidden }
  @media (max-width: 639px) { li { grid-template-columns: 1.25rem minmax(0, 1fr); row-gap: 0 } li > :global(.mark) { grid-column: 2 } }
</style>
