<script lang="ts">
  // What its owner or an operator may do to a machine. Each asks once and names it.
  import Confirm from '../controls/Confirm.svelte';
  import PauseDialog from './PauseDialog.svelte';
  import { PATCH, POST, answer, type Schemas } from '../../lib/api.ts';
  import { short } from '../../lib/format.ts';
  import { listen, live } from '../../lib/live.svelte.ts';
  import { session } from '../../lib/session.svelte.ts';
  let { machine, taken, small = false, menu = false }: { machine: Schemas['Machine']; taken: (changed: Schemas['MachineDetail']) => void; small?: boolean; menu?: boolean } = $props();
  const id = $props.id();
  let button = $state<HTMLElement>(), box = $state<HTMLElement>();

  let drain = $state<Confirm>(), remove = $state<Confirm>(), quarantine = $state<Confirm>(), pardon = $state<Confirm>();
  let pause = $state<PauseDialog>();
  let rename = $state<HTMLDialogElement>();
  let label = $state('');
  let problem = $state('');
  const path = $derived({ machine: machine.machine });
  const can_pardon = $derived(session.is_operator && (machine.state === 'quarantined' || machine.state === 'removed'));
  const is_going = $derived(machine.state === 'removed' || machine.leaving);
  const way_back = $derived(machine.mine ? 'You can add it again later.' : 'It cannot rejoin until an operator pardons it.');
  let switch_problem = $state('');
  // The pages read everything again when an outage has ended.
  listen(() => (switch_problem === '' ? [] : ['pool']), { resync: () => (switch_problem = live.state === 'live' ? '' : switch_problem) });

  // What went wrong with another act is not said of this one.
  function ask(about: Confirm | undefined) {
    problem = '';
    about?.ask();
  }
  function ask_name() {
    problem = '';
    label = machine.label ?? '';
    rename?.showModal();
  }
  async function act(what: 'drain' | 'remove' | 'quarantine' | 'pardon'): Promise<boolean> {
    const params = { params: { path } };
    const asked = what === 'drain' ? POST('/machines/{machine}/drain', params) : what === 'remove' ? POST('/machines/{machine}/remove', params) : what === 'pardon' ? POST('/machines/{machine}/pardon', params) : POST('/machines/{machine}/quarantine', params);
    return took(await answer(asked));
  }
  async function switch_to(what: 'pause' | 'resume', seconds: number | null = null) {
    const params = { params: { path } };
    took(await answer(what === 'pause' ? POST('/machines/{machine}/pause', { ...params, body: seconds === null ? {} : { seconds } }) : POST('/machines/{machine}/resume', params)));
    switch_problem = problem;
  }
  function took(got: Awaited<ReturnType<typeof answer<Schemas['MachineDetail']>>>): boolean {
    problem = got?.problem ? (got.problem.detail ?? got.problem.title) : '';
    if (got?.data) taken(got.data);
    return got?.data !== undefined;
  }
  async function renamed(event: SubmitEvent) {
    event.preventDefault();
    if (took(await answer(PATCH('/machines/{machine}', { params: { path }, body: { label: label.trim() } })))) rename?.close();
  }
  // Under its button, from within the window.
  function placed(event: ToggleEvent) {
    if (event.newState !== 'open' || !button || !box) return;
    const at = button.getBoundingClientRect();
    box.style.right = `${Math.max(8, innerWidth - at.right)}px`;
    box.style.top = `${Math.min(at.bottom + 4, innerHeight - 210)}px`;
  }
  const name = $derived(`${short(machine.machine)}${machine.label ? ` “${machine.label}”` : ''}`);
</script>

{#snippet acts()}
  {#if session.is_operator && machine.state !== 'quarantined' && machine.state !== 'removed' && machine.state !== 'coordinating'}<button class={{ small }} onclick={() => ask(quarantine)}>Quarantine</button>{/if}
  {#if is_going ? machine.removed_by_owner : machine.paused}<button class={{ small }} onclick={() => switch_to('resume')}>{machine.state === 'removed' ? 'Add again' : 'Resume'}</button>
  {:else if !is_going && machine.state !== 'quarantined'}<button class={{ small }} onclick={() => pause?.ask()}>Pause</button>{/if}
  {#if machine.mine}<button class={{ small }} onclick={ask_name}>Rename</button>{/if}
  {#if !is_going}<button class={{ small }} onclick={() => ask(drain)}>Drain</button>{/if}
  {#if machine.state !== 'removed'}<button class={{ small }} onclick={() => ask(remove)}>Remove</button>{/if}
{/snippet}

<span class="row no-print">
  {#if can_pardon}<button class={{ small }} onclick={() => ask(pardon)}>Pardon</button>{/if}
  {#if menu}
    <button class="small" bind:this={button} popovertarget={id}>More<span class="visually-hidden"> for {short(machine.machine)}</span></button>
    <span class="menu" {id} popover bind:this={box} onbeforetoggle={placed}>{@render acts()}</span>
  {:else}{@render acts()}{/if}
  {#if switch_problem !== ''}<span role="alert">{switch_problem}</span>{/if}
</span>

<PauseDialog bind:this={pause} {name} pause={(seconds) => void switch_to('pause', seconds)} />
<Confirm bind:this={drain} title="Drain {name}?" act="Drain machine" danger={() => act('drain')} {problem}><p>The machine finishes its current work, hands over its stored records and is then removed. {way_back}</p></Confirm>
<Confirm bind:this={remove} title="Remove {name}?" act="Remove machine" danger={() => act('remove')} word={short(machine.machine)} {problem}><p>The machine is disconnected immediately and its work is reassigned. {session.is_operator ? 'Its earlier votes stop counting; to keep them, drain it instead. ' : ''}{way_back}</p></Confirm>
<Confirm bind:this={quarantine} title="Quarantine {name}?" act="Quarantine machine" danger={() => act('quarantine')} {problem}><p>The machine stays connected but receives no work until it is pardoned. All of its earlier votes stop counting, so finished runs can be left with too few. A pardon does not restore them; to keep them, pause the machine instead.</p></Confirm>
<Confirm bind:this={pardon} title="Pardon {name}?" act="Pardon machine" danger={() => act('pardon')} {problem}><p>The machine can receive work again and its strikes are cleared. Its earlier votes stay void.</p></Confirm>
<dialog bind:this={rename} aria-label="Rename {name}">
  <form class="stack" onsubmit={renamed}>
    <label class="stack tight">Label <input bind:value={label} maxlength="96" dir="auto" autocomplete="off" /></label>
    {#if problem !== ''}<p role="alert">{problem}</p>{/if}
    <div class="row"><button type="button" onclick={() => rename?.close()}>Cancel</button><button class="primary">Rename</button></div>
  </form>
</dialog>

<style>
  .menu { inset: auto; position: fixed; padding: 0.5rem }
  .menu:popover-open { display: flex; flex-direction: column; gap: 0.35rem; align-items: stretch }
</style>
