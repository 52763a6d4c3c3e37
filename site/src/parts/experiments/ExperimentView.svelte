<script lang="ts">
  // One experiment: its name and command, what it lacks, and its results. `is_latest`: the list of experiments shows it.
  import { GET } from '../../lib/api.ts';
  import { listen } from '../../lib/live.svelte.ts';
  import { resource } from '../../lib/resource.svelte.ts';
  import { place } from '../../lib/router.svelte.ts';
  import { session } from '../../lib/session.svelte.ts';
  import Command from '../controls/Command.svelte';
  import Shown from '../display/Shown.svelte';
  import When from '../display/When.svelte';
  import { verdict_of } from '../scores/verdict.ts';
  import VerdictChoice from '../scores/VerdictChoice.svelte';
  import ExperimentSummary from '../summary/ExperimentSummary.svelte';
  import { experiment_facts, experiment_title, is_in_progress } from './experiment_words.ts';
  import ExperimentAnswer from './ExperimentAnswer.svelte';
  import OpenRuns from './OpenRuns.svelte';
  let { id, is_latest = false, has_earlier = false }: { id: string; is_latest?: boolean; has_earlier?: boolean } = $props();

  const kCalm_ms = 3_000, kMaxOpenCommand = 300;
  const verdict = $derived(verdict_of(place.query));
  const detail = resource((signal) => GET('/experiments/{id}', { params: { path: { id }, query: { verdict } }, signal }));
  const runs = $derived(detail.data?.rows.flatMap((row) => row.runs) ?? []);
  // A private run has no events.
  const is_open = $derived(runs.some(is_in_progress));
  $effect(() => {
    if (!is_open) return;
    const timer = setInterval(() => detail.again(), kCalm_ms);
    return () => clearInterval(timer);
  });
  listen(() => ['pool'], { job: ({ ended_at_ms }) => detail.again(ended_at_ms === null ? kCalm_ms : 0), resync: () => detail.again() });
</script>

<svelte:head><title>{is_latest || !detail.data ? 'Experiments' : experiment_title(detail.data)} · muster</title></svelte:head>
<svelte:window onfocus={() => detail.again(kCalm_ms)} />

<Shown of={detail} what="This experiment" bars={6}>
  {#snippet missing()}<ExperimentSummary {id} is_foreign />{/snippet}
  {#snippet children(experiment)}
    {@const { command, owner } = experiment}
    <header class="stack tight">
      <div class="row">
        <h1 class="grow">{#if is_latest}<a href="/experiments/{id}" dir="auto">{experiment_title(experiment)}</a>{:else}<bdi>{experiment_title(experiment)}</bdi>{/if}</h1>
        {#if experiment.has_muster_acc}<VerdictChoice changes={{ sweep: null }} />{/if}
        {#if has_earlier}<a class="small-text no-print" href="#all">Earlier experiments</a>{/if}
      </div>
      <p class="second small-text">
        {is_latest ? 'Latest experiment' : 'Experiment'}, started <When ms={experiment.started_at_ms} />{#if owner !== '' && session.is_operator}&nbsp;by <bdi>{owner}</bdi>{/if}{#each experiment_facts(experiment) as fact (fact)}&nbsp;· <bdi>{fact}</bdi>{/each}
      </p>
      {#if command === ''}<p class="caption">Its command was not recorded.</p>
      {:else if command.length > kMaxOpenCommand}<details><summary class="small-text">Command</summary><Command {command} /></details>
      {:else}<Command {command} />{/if}
    </header>
    <OpenRuns {experiment} />
    <ExperimentAnswer {experiment} />
  {/snippet}
</Shown>

<style>
  h1 a { color: inherit }
  summary { cursor: pointer; padding-block: 0.25rem }
</style>
