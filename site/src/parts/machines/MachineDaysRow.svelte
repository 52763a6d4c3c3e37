<script lang="ts">
  // A machine's last month, small. While it is at work the last day grows.
  import Days from './Days.svelte';
  import Shown from '../display/Shown.svelte';
  import { GET } from '../../lib/api.ts';
  import { resource } from '../../lib/resource.svelte.ts';
  let { machine, items_day }: { machine: string; items_day: number | undefined } = $props();
  // A derived value changes only when the number does, so idle machines cause no requests.
  const answered = $derived(items_day);
  const days = resource((signal) => (void answered, GET('/machines/{machine}/days', { params: { path: { machine }, query: { days: 30 } }, signal })));
</script>

<div><Shown of={days} what="The daily activity" bars={2}>{#snippet children(data)}<Days days={data.days} />{/snippet}</Shown></div>

<style>
  div { min-height: 95px; max-width: 40rem }
</style>
