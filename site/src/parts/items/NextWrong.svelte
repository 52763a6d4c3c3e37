<script lang="ts">
  // A link to the task's next item that the main metric counts as wrong. It is left out if all are wrong.
  import { GET } from '../../lib/api.ts';
  import { next_wrong, tally } from '../../lib/marks.ts';
  import { resource } from '../../lib/resource.svelte.ts';
  import { item_path } from '../../lib/words.ts';
  let { job, run, task, number, has_scorer }: { job: string; run: number; task: string; number: number; has_scorer: boolean } = $props();

  const marks = resource((signal) => GET('/jobs/{job}/runs/{run}/marks', { params: { path: { job, run }, query: { task } }, signal }));
  const next = $derived(next_wrong(marks.data?.marks ?? '', number));
</script>

{#if next !== null && tally(marks.data?.marks ?? '').right > 0}<a class="button small" href={item_path(job, run, task, next)}>Next wrong answer{has_scorer ? ' by the main metric' : ''}</a>{/if}
