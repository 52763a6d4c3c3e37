<script lang="ts">
  // The owner's buttons on a run's page: rename, publish, make private and remove.
  import { DELETE, PATCH, answer, type Schemas } from '../../lib/api.ts';
  import { Form } from '../../lib/form.svelte.ts';
  import { checkpoint_label } from '../../lib/model_options.ts';
  import { go } from '../../lib/router.svelte.ts';
  import { session } from '../../lib/session.svelte.ts';
  import { task_names } from '../../lib/task_tree.ts';
  import { capital } from '../../lib/words.ts';
  import Confirm from '../controls/Confirm.svelte';
  import Field from '../controls/Field.svelte';
  const { detail, is_over, changed }: { detail: Schemas['JobDetail']; is_over: boolean; changed: (detail: Schemas['JobDetail']) => void } = $props();

  const params = $derived({ path: { job: detail.job, run: detail.run } });
  const patch = (body: Schemas['RunPatch']) => answer(PATCH('/jobs/{job}/runs/{run}', { params, body }));
  const id = $props.id();
  const form = new Form();
  let renaming = $state<HTMLDialogElement>(), hiding = $state<{ ask: () => void }>(), removing = $state<{ ask: () => void }>();
  let publishing = $state<{ ask: () => void }>();
  let name = $state('');

  function open(show: () => void) {
    name = detail.name ?? '';
    form.problem = null;
    show();
  }
  async function rename(event: SubmitEvent & { currentTarget: HTMLFormElement }) {
    event.preventDefault();
    const got = await form.send(event.currentTarget, {}, () => patch({ name: name.trim() }));
    if (got === null || got === true) return;
    changed(got);
    renaming?.close();
  }
  async function change(body: Schemas['RunPatch']): Promise<boolean> {
    const got = await form.send(null, {}, () => patch(body));
    if (got !== null && got !== true) changed(got);
    return got !== null;
  }
  async function remove(): Promise<boolean> {
    const got = await form.send(null, {}, () => answer(DELETE('/jobs/{job}/runs/{run}', { params })));
    if (got !== null && got !== true) go(got.kept_for_others ? '/jobs?notice=kept' : '/jobs', { replace: true });
    return got !== null;
  }
</script>

{#snippet which()}<p>{#if detail.name !== undefined}<strong><bdi>{detail.name}</bdi></strong>:{/if} <bdi>{checkpoint_label(detail.model)}</bdi> on {task_names(detail)}, run {detail.run}.</p>{/snippet}

<button onclick={() => { open(() => renaming?.showModal()); }}>Rename</button>
{#if is_over && detail.can_publish && !detail.private && !session.is_local}<button onclick={() => { open(() => publishing?.ask()); }}>{detail.published ? 'Withdraw texts' : 'Publish texts'}</button>{/if}
{#if is_over && !detail.private && !session.is_local}<button onclick={() => { open(() => hiding?.ask()); }}>Make private</button>{/if}
{#if is_over}<button onclick={() => { open(() => removing?.ask()); }}>Remove</button>{/if}

<dialog bind:this={renaming} aria-labelledby={id}>
  <form class="stack" onsubmit={rename} novalidate>
    <h2 {id}>Rename this run</h2>
    <Field label="Name" bind:value={name} problem={capital(form.wrong('name'))} maxlength={100} autocomplete="off" spellcheck="false"
      hint={`Leave it empty to remove the name.${session.is_local ? '' : ' Only you and the operators see it.'}`} />
    {#if form.says !== ''}<p role="alert">{form.says}</p>{/if}
    <div class="row"><button class="primary" disabled={form.is_busy}>Save name</button><button type="button" onclick={() => renaming?.close()}>Close</button></div>
  </form>
</dialog>
<Confirm bind:this={hiding} title="Make this run private?" act="Make run private" safe="Keep public" danger={() => change({ private: true })} problem={form.says}>
  {@render which()}
  <p>Only its owner and operators will see the job and its runs. It leaves the leaderboard, and other users no longer reuse its answers. This cannot be undone.</p>
</Confirm>
{#if detail.can_publish}
  {@const verb = detail.published ? 'Withdraw' : 'Publish'}
  <Confirm bind:this={publishing} title="{verb} this run's texts?" act={verb} safe="Leave as it is" danger={() => change({ published: !detail.published })} problem={form.says}>
    {@render which()}
    <p>{detail.published ? 'Its texts and gradings get the audience that they had before. Readers keep what they have copied.' : 'Everyone who can open this page will read its system prompt, prompts, answers and gradings.'}</p>
  </Confirm>
{/if}
<Confirm bind:this={removing} title="Remove this run?" act="Remove run" safe="Keep run" danger={remove} problem={form.says}>
  {@render which()}
  <p>Its scores and answers are erased, with the texts that no other run uses. This cannot be undone.</p>
  {#if !session.is_local}<p>{detail.mine ? 'If another researcher has submitted it too, it stays for them.' : 'You have not submitted it, so it is removed for every researcher who has.'}</p>{/if}
</Confirm>
