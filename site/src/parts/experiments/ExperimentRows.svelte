<script lang="ts">
  import type { Schemas } from '../../lib/api.ts';
  import When from '../display/When.svelte';
  import { experiment_facts, experiment_title, lost_runs } from './experiment_words.ts';
  let { experiments }: { experiments: Schemas['Experiment'][] } = $props();
</script>

<ul class="plain-list">
  {#each experiments as experiment (experiment.id)}
    <li>
      <div class="row baseline">
        <a href="/experiments/{experiment.id}" dir="auto" data-row>{experiment_title(experiment)}</a>
        {#if experiment_facts(experiment).length > 0}<bdi class="second small-text">{experiment_facts(experiment).join(' · ')}</bdi>{/if}
        {#if lost_runs(experiment) !== ''}<span class="lost small-text strong">{lost_runs(experiment)}</span>{/if}
        <span class="when second small-text"><When ms={experiment.started_at_ms} /></span>
      </div>
      {#if experiment.command !== ''}<code class="third" title={experiment.command}>{experiment.command}</code>{/if}
    </li>
  {/each}
</ul>

<style>
  li { padding-block: 0.5rem; border-top: 1px solid var(--hairline) }
  li:last-child { padding-bottom: 0 }
  .row { row-gap: 0 }
  a { min-height: 1.5rem }
  .lost { color: var(--waiting) }
  .when { margin-left: auto }
  code { font-size: var(--size-12); display: -webkit-box; -webkit-box-orient: vertical; -webkit-line-clamp: 2; line-clamp: 2; overflow: hidden }
</style>
