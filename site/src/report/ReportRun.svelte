<script lang="ts">
  // How one run was made, with its notes and all its metrics.
  import { count, kNone, score } from '../lib/format.ts';
  import JobSettings from '../parts/jobs/JobSettings.svelte';
  import Notes from '../parts/scores/Notes.svelte';
  import type { Run } from './data.ts';
  let { run }: { run: Run } = $props();
</script>

<details>
  <summary><bdi>{run.label}</bdi> {#if run.state !== 'done'}<span class="second">({run.state})</span>{/if}</summary>
  <div class="stack">
    <p class="second small-text"><bdi>{run.model}</bdi>{[run.commit && `, commit ${run.commit.slice(0, 8)}`, run.dtype && `, ${run.dtype}`, run.job && `, job ${run.job}, run ${run.run}`].join('')}</p>
    <JobSettings settings={run.settings} />
    <Notes notes={run.notes} />
    {#if run.metrics.length > 0}
      <table class="table">
        <thead><tr><th>Task</th><th>Metric</th><th class="right">Shots</th><th class="right">Items</th><th class="right">Value</th><th class="right">Stderr</th></tr></thead>
        <tbody>
          {#each run.metrics as one, i (i)}
            <tr><td dir="auto">{one.task}</td><td>{one.metric}</td><td class="right">{one.shots}</td><td class="right">{count(one.n)}</td><td class="right">{score(one.value)}</td><td class="right">{one.stderr === null ? kNone : score(one.stderr)}</td></tr>
          {/each}
        </tbody>
      </table>
    {/if}
  </div>
</details>

<style>
  summary { cursor: pointer; padding-block: 0.25rem }
  .stack { margin: 0.25rem 0 1rem 1rem; max-width: 60rem }
</style>
