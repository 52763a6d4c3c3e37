<script lang="ts">
  // One message of a conversation, with its thinking folded and its tool calls.
  import type { Schemas } from '../../lib/api.ts';
  import LongText from '../display/LongText.svelte';
  import type { RunOfImage } from '../images/images.ts';
  let { message, images_of }: { message: NonNullable<Schemas['Item']['messages']>[number]; images_of: RunOfImage } = $props();

  let shows_thinking = $state(false);  // It can be very long, so it is rendered on request.
</script>

<div class="turn">
  <span class="second small-text" dir="auto">{message.role}</span>
  <div class="stack tight">
    {#if message.thinking !== undefined}
      <details bind:open={shows_thinking}>
        <summary class="second small-text">Thinking</summary>
        {#if shows_thinking}<LongText text={message.thinking} />{/if}
      </details>
    {/if}
    {#if message.tool !== undefined}<p class="small-text">Result of <code dir="auto">{message.tool}</code></p>{/if}
    {#if message.content !== ''}<LongText text={message.content} {images_of} />
    {:else if !message.tool_calls}<p class="second small-text">The message is empty.</p>{/if}
    {#each message.tool_calls ?? [] as call, index (index)}
      <p class="small-text">Calls <code dir="auto">{call.name}</code></p>
      {#if call.arguments !== ''}<LongText text={call.arguments} />{/if}
    {/each}
  </div>
</div>

<style>
  .turn { display: grid; grid-template-columns: 5rem minmax(0, 1fr); gap: 0.15rem 0.5rem; align-items: baseline; margin-top: 0.5rem }
  .turn:has(:global(img)) { align-items: start }
  summary { cursor: pointer; padding-block: 0.25rem }
  @media (max-width: 639px) { .turn { grid-template-columns: minmax(0, 1fr) } }
</style>
