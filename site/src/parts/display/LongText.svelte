<script lang="ts">
  // A user's text. Laying out megabytes blocks the page for seconds, so the rest of a long one is shown on request.
  import { count } from '../../lib/format.ts';
  import { beginning } from '../../lib/lines.ts';
  let { text }: { text: string } = $props();

  const kMaxShown = 20_000;
  let shows_all = $state(false);
  const shown = $derived(shows_all ? text : beginning(text, kMaxShown));
</script>

<div class="stack tight">
  <pre class="text-block" dir="auto">{shown}</pre>
  {#if shown.length < text.length}
    <p class="row small-text"><span class="second">Showing the first {count(kMaxShown)} characters.</span><button class="small" onclick={() => (shows_all = true)}>Show the rest</button></p>
  {/if}
</div>
