<script lang="ts">
  // What needs me? The first line is the page.
  import NeedsSignIn from '../parts/account/NeedsSignIn.svelte';
  import OperatorAudit from '../parts/operator/OperatorAudit.svelte';
  import OperatorHealth from '../parts/operator/OperatorHealth.svelte';
  import OperatorJobs from '../parts/operator/OperatorJobs.svelte';
  import OperatorMachines from '../parts/operator/OperatorMachines.svelte';
  import OperatorMail from '../parts/operator/OperatorMail.svelte';
  import OperatorTokens from '../parts/operator/OperatorTokens.svelte';
  import OperatorUsers from '../parts/operator/OperatorUsers.svelte';
  import ProblemBox from '../parts/display/ProblemBox.svelte';
  import Shape from '../parts/display/Shape.svelte';
  import Tabs from '../parts/controls/Tabs.svelte';
  import WhoAsks from '../parts/account/WhoAsks.svelte';
  import { GET } from '../lib/api.ts';
  import { listen } from '../lib/live.svelte.ts';
  import { resource } from '../lib/resource.svelte.ts';
  import { session } from '../lib/session.svelte.ts';
  let { params }: { params: Record<string, string> } = $props();

  const health = resource((signal) => GET('/operator/health', { signal }), { when: () => session.is_operator });
  // What of it is told as it changes; the rest is asked for now and then.
  let counts = '';
  listen(() => (session.is_operator ? ['pool'] : []), {
    pool: ({ machines, storage }) => {
      const told = [machines.quarantined, machines.coordinating, machines.away, machines.paused, machines.paused_coordinators, storage.copies, storage.notices].join();
      if (counts !== '' && counts !== told) health.again();
      counts = told;
    },
    resync: () => health.again(),
  });
  $effect(() => {
    if (!session.is_operator) return;
    const timer = setInterval(() => document.hidden || void health.load(), 15_000);
    return () => clearInterval(timer);
  });
  const needs = $derived(health.data?.needs ?? []);
  const parts = $derived([
    { key: 'machines', text: 'Machines', part: OperatorMachines }, { key: 'jobs', text: 'Jobs', part: OperatorJobs }, { key: 'users', text: 'Users', part: null }, { key: 'tokens', text: 'Tokens', part: OperatorTokens },
    { key: 'mail', text: 'Email', part: null }, { key: 'audit', text: 'Audit log', part: OperatorAudit }, { key: 'health', text: 'Health', part: null },
  ].filter((part) => !session.lacks('operator') || ['users', 'audit'].includes(part.key)).map((part) => ({ ...part, to: `/operator/${part.key}` })));
  const at = $derived(parts.find((part) => part.key === params['tab']) ?? parts[0]!);
</script>

<svelte:head><title>{needs.length > 0 ? `(${needs.length}) ` : ''}{at.text} · Operator · muster</title></svelte:head>

{#if session.known && !session.user}
  <NeedsSignIn title="Operator" why="Sign in with an operator account to manage the pool." />
{:else if session.known && !session.is_operator}
  <h1>Operators only</h1>
  <p class="prose">This page requires the operator role. Ask an operator if you need it.</p>
  <p><a class="button" href="/">Pool overview</a></p>
{:else}
  <h1>Operator</h1>
  <div class={['needs', needs.length > 0 && 'card', health.problem && 'dimmed']} aria-live="polite">
    {#if health.data === null}&nbsp;
    {:else if needs.length === 0}<p><Shape of="done" /> Nothing needs attention.</p>
    {:else}
      <strong>Needs attention:</strong>
      <ul>{#each needs as need (need.kind + need.text)}<li><a href={need.link}>{need.text}</a></li>{/each}</ul>
    {/if}
  </div>
  {#if health.problem && at.key !== 'health'}<ProblemBox problem={health.problem} what="The pool’s health" again={() => void health.load()} />{/if}
  <Tabs label="Operator" tabs={parts} at={at.key} />
  {#if !session.is_operator}<WhoAsks />
  {:else if at.key === 'users'}<OperatorUsers changed_user={() => health.again()} />
  {:else if at.part}<at.part />
  {:else if at.key === 'mail'}<OperatorMail tried={() => health.again()} />
  {:else}<OperatorHealth {health} />{/if}
{/if}

<style>
  .needs.card { border-left: 3px solid var(--waiting) }
  ul { margin: 0; padding-left: 1.1rem }
  li { margin-top: 0.35rem; overflow-wrap: anywhere }
  li a { display: inline-block; min-height: 1.5rem; vertical-align: top }
</style>
