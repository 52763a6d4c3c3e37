<script lang="ts">
  // A word that opens a small box with more text.
  import type { Snippet } from 'svelte';
  let { word, children, onopen }: { word: Snippet; children: Snippet; onopen?: () => void } = $props();
  const id = $props.id();
  let button = $state<HTMLElement>();
  let box = $state<HTMLElement>();

  // Under its word, within the window. By style properties set from here: the policy has no objection to those.
  function placed(event: ToggleEvent): void {
    if (event.newState !== 'open' || !button || !box) return;
    onopen?.();
    const at = button.getBoundingClientRect();
    const width = Math.min(340, innerWidth - 16);
    box.style.width = `${width}px`;
    box.style.left = `${Math.max(8, Math.min(at.left, innerWidth - width - 8))}px`;
    box.style.top = at.bottom + 200 > innerHeight && at.top > 220 ? '' : `${at.bottom + 6}px`;
    box.style.bottom = box.style.top === '' ? `${innerHeight - at.top + 6}px` : '';
    box.style.maxHeight = `${(box.style.top === '' ? at.top : innerHeight - at.bottom) - 14}px`;
  }
</script>

<button bind:this={button} class="defined" type="button" popovertarget={id}>{@render word()}</button><span class="box" {id} popover bind:this={box} onbeforetoggle={placed}>{@render children()}</span>

<style>
  /* High enough for a finger, and yet in line with the words beside it. */
  button { all: unset; cursor: help; font: inherit; color: inherit; text-decoration: underline dotted; text-decoration-thickness: 1px; text-underline-offset: 0.25em; text-decoration-color: var(--control); min-height: 1.5rem; margin-block: calc((1.45em - 1.5rem) / 2); white-space: nowrap }
  button:hover { color: var(--text) }
  button:focus-visible { outline: 2px solid var(--link); outline-offset: 2px; border-radius: 3px }
  .box { inset: auto; position: fixed; padding: 0.75rem 1rem; font-size: var(--size-13); font-weight: 400; text-align: left; white-space: normal; color: var(--text); line-height: 1.45 }
  .box:popover-open { display: flex; flex-direction: column; gap: 0.35rem }
</style>
