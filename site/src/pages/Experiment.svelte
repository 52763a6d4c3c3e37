<script lang="ts">
  import { session } from '../lib/session.svelte.ts';
  import NeedsSignIn from '../parts/account/NeedsSignIn.svelte';
  import WhoAsks from '../parts/account/WhoAsks.svelte';
  import ExperimentView from '../parts/experiments/ExperimentView.svelte';
  let { params }: { params: Record<string, string> } = $props();
</script>

<svelte:head>{#if !session.user && !session.is_local}<title>Experiment · muster</title>{/if}</svelte:head>

{#if session.user || session.is_local}
  <ExperimentView id={params['id']!} />
{:else if session.known}
  <NeedsSignIn title="Experiment" why="Sign in to see this experiment." />
{:else}<WhoAsks />{/if}
