<script lang="ts">
  import type { Schemas } from '../../lib/api.ts';
  import { counted, kNone } from '../../lib/format.ts';
  import type { Resource } from '../../lib/resource.svelte.ts';
  import { span } from '../../lib/time.ts';
  import Shape from '../display/Shape.svelte';
  import Shown from '../display/Shown.svelte';
  import When from '../display/When.svelte';
  import StorageNotices from './StorageNotices.svelte';
  let { health }: { health: Resource<Schemas['Health']> } = $props();
</script>

<Shown of={health} what="The pool’s health" bars={8}>
  {#snippet children(data)}
    <section class="card">
      <h2>Components</h2>
      <table class="table">
        <thead><tr><th>Component</th><th>Status</th><th>Version</th></tr></thead>
        <tbody>
          {#each data.parts as part (part.part)}
            <tr><td>{#if part.machine}<a href="/machines/{part.machine}">{part.part}</a>{:else}{part.part}{/if}</td><td><Shape of={part.ok ? 'done' : 'failed'} /> {part.ok ? 'Healthy' : 'Unhealthy'}: {part.says}</td><td>{part.version ?? kNone}</td></tr>
          {/each}
        </tbody>
      </table>
      {#if data.outage}<p class="outage">The server last started <When ms={data.outage.to_ms} />. The previous one {data.outage.was_stopped ? 'was stopped' : 'ended unexpectedly'}, and the pool was down for {span((data.outage.to_ms - data.outage.from_ms) / 1000)}.</p>{/if}
    </section>
    <div class="columns">
      <section class="card stack tight"><h2>Storage and email</h2>
        <p>Job records have {data.storage.copies} of {data.storage.copies_wanted} copies.</p>
        <StorageNotices notices={data.storage.notices} />
        <p>{#if data.oldest_due_ms === null}No emails are queued.{:else}The oldest queued email was created <When ms={data.oldest_due_ms} />.{/if}</p>
      </section>
      <section class="card stack tight"><h2>Versions</h2>{#each data.versions as one (one.version)}<p>{one.version}: {counted(one.machines, 'machine')}</p>{/each}</section>
    </div>
  {/snippet}
</Shown>

<style>
  .outage { margin-top: 0.75rem }
</style>
