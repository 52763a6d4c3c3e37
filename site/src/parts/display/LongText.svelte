<script lang="ts">
  // A user's text. Laying out megabytes blocks the page for seconds, so the rest of a long one is shown on request.
  import { count } from '../../lib/format.ts';
  import { beginning } from '../../lib/lines.ts';
  import { with_whole_markers, type RunOfImage } from '../images/images.ts';
  import WithImages from '../images/WithImages.svelte';
  // With `images_of`, the text's markers are images of that run.
  let { text, images_of }: { text: string; images_of?: RunOfImage } = $props();

  const kMaxShown = 20_000;
  let shows_all = $state(false);
  const shown = $derived(shows_all ? text : with_whole_markers(beginning(text, kMaxShown), text));
</script>

<div class="stack tight">
  <pre class="text-block" dir="auto">{#if images_of}<WithImages text={shown} runs={[images_of]} />{:else}{shown}{/if}</pre>
  {#if shown.length < text.length}
    <p class="row small-text"><span class="second">Showing the first {count(kMaxShown)} characters.</span><button class="small" onclick={() => (shows_all = true)}>Show the rest</button></p>
  {/if}
</div>
