<script lang="ts">
  // The messages before the chat template was applied. Those between the system prompt and the last question are folded.
  import type { Schemas } from '../../lib/api.ts';
  import { counted } from '../../lib/format.ts';
  import LongText from '../display/LongText.svelte';
  type Messages = NonNullable<Schemas['Item']['messages']>;
  let { messages }: { messages: Messages } = $props();

  const first = $derived(messages[0]?.role === 'system' ? 1 : 0);
  const last = $derived(Math.max(first, messages.map(({ role }) => role).lastIndexOf('user')));
</script>

{#snippet turns(list: Messages)}
  {#each list as { role, content }, index (index)}
    <div class="turn"><span class="second small-text" dir="auto">{role}</span><LongText text={content} /></div>
  {/each}
{/snippet}

<section class="card" aria-labelledby="conversation-title">
  <h2 id="conversation-title">Conversation</h2>
  {@render turns(messages.slice(0, first))}
  {#if last > first}<details><summary class="second small-text">{counted(last - first, 'earlier message')}</summary>{@render turns(messages.slice(first, last))}</details>{/if}
  {@render turns(messages.slice(last))}
</section>

<style>
  .turn { display: grid; grid-template-columns: 5rem minmax(0, 1fr); gap: 0.15rem 0.5rem; align-items: baseline; margin-top: 0.5rem }
  summary { cursor: pointer; margin-top: 0.5rem; padding-block: 0.25rem }
  @media (max-width: 639px) { .turn { grid-template-columns: minmax(0, 1fr) } }
</style>
