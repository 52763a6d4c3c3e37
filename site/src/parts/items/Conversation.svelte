<script lang="ts">
  // The messages before the chat template was applied. Those between the system prompt and the last question are folded.
  // `earlier` is the path of the item whose conversation this one continues.
  import type { Schemas } from '../../lib/api.ts';
  import { counted } from '../../lib/format.ts';
  import { type RunOfImage, without_images } from '../images/images.ts';
  import Turn from './Turn.svelte';
  type Messages = NonNullable<Schemas['Item']['messages']>;
  let { messages, images_of, earlier }: { messages: Messages; images_of: RunOfImage; earlier?: string | undefined } = $props();

  const first = $derived(messages[0]?.role === 'system' ? 1 : 0);
  const last = $derived(Math.max(first, messages.map(({ role }) => role).lastIndexOf('user')));
</script>

{#snippet turns(list: Messages)}
  {#each list as message, index (index)}<Turn {message} {images_of} />{/each}
{/snippet}

<section class="card" aria-labelledby="conversation-title">
  <div class="row apart"><h2 id="conversation-title">Conversation</h2>{#if earlier !== undefined}<a class="small-text" href={earlier}>Previous turn</a>{/if}</div>
  {@render turns(messages.slice(0, first))}
  {#if last > first}<details open={messages.slice(first, last).some(({ content }) => without_images(content) !== content)}><summary class="second small-text">{counted(last - first, 'earlier message')}</summary>{@render turns(messages.slice(first, last))}</details>{/if}
  {@render turns(messages.slice(last))}
</section>

<style>
  summary { cursor: pointer; margin-top: 0.5rem; padding-block: 0.25rem }
</style>
