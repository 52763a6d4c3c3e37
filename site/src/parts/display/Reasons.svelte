<script lang="ts">
  // What was recorded: the lines of `muster why`.
  import type { Schemas } from '../../lib/api.ts';
  import { short } from '../../lib/format.ts';
  import type { Part } from '../../lib/linked.ts';
  import { session } from '../../lib/session.svelte.ts';
  import Linked from './Linked.svelte';
  import When from './When.svelte';
  import MachineName from './MachineName.svelte';
  let { reasons, of_job = false, parts = (text: string) => [{ text }] }: { reasons: Schemas['Reason'][]; of_job?: boolean; parts?: (text: string) => Part[] } = $props();
</script>

<ol class="plain-list">
  {#each reasons as reason (`${reason.job}.${reason.run}.${reason.number}`)}
    <li>
      <span class="second"><When ms={reason.at_ms} how="local" /></span>
      <span>
        {#if !of_job && reason.job}<a href="/jobs/{reason.job}/{reason.run ?? ''}">job {short(reason.job)}</a>: {/if}
        {#if of_job && reason.machine && !session.is_local}<a href="/machines/{reason.machine}">machine <MachineName machine={reason.machine} /></a>: {/if}
        <Linked parts={parts(reason.text)} />{reason.times > 1 ? ` (${reason.times} times)` : ''}
      </span>
    </li>
  {/each}
</ol>

<style>
  ol { font-size: var(--size-13); display: flex; flex-direction: column; gap: 0.35rem }
  li { display: grid; grid-template-columns: 8.5rem minmax(0, 1fr); gap: 0.75rem }
  @media (max-width: 639px) { li { grid-template-columns: minmax(0, 1fr); gap: 0 } }
</style>
