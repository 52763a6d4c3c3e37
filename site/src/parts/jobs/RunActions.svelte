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
  let name = $state(''), wants_texts = $state(false);
  const is_published = $derived(detail.published === true || detail.scores_published === true);
  const can_publish = $derived(detail.can_publish === true || detail.can_publish_scores === true);
  const with_texts = $derived(wants_texts || !detail.can_publish_scores);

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
{#if is_over && can_publish && !detail.private && !session.is_local}<button onclick={() => { open(() => publishing?.ask()); }}>{is_published ? 'Withdraw' : detail.can_publish_scores ? 'Publish' : 'Publish texts'}</button>{/if}
{#if is_over && !detail.private && !session.is_local}<button onclick={() => { open(() => hiding?.ask()); }}>Make private</button>{/if}
{#if is_over}<button onclick={() => { open(() => removing?.ask()); }}>Remove</button>{/if}

<dialog bind:this={renaming} aria-labelledby={id}>
  <form class="stack" onsubmit={rename} novalidate>
    <h2 {id}>Rename this run</h2>
    <Field label="Name" bind:value={name} problem={capital(form.wrong('name'))} maxlength={100} autocomplete="off" spellcheck="false"
      hint={`Leave it empty to remove the name.${session.is_local ? '' : detail.scores_published ? ' Visitors see it.' : ' Only you and the operators see it.'}`} />
    {#if form.says !== ''}<p role="alert">{form.says}</p>{/if}
    <div class="row"><button class="primary" disabled={form.is_busy}>Save name</button><button type="button" onclick={() => renaming?.close()}>Close</button></div>
  </form>
</dialog>
<Confirm bind:this={hiding} title="Make this run private?" act="Make run private" safe="Keep public" danger={() => change({ private: true })} problem={form.says}>
  {@render which()}
  <p>Only its owner and operators will see the job and its runs. It leaves the leaderboard, and other users no longer reuse its answers. This cannot be undone.</p>
</Confirm>
{#if can_publish}
  {@const verb = is_published ? 'Withdraw' : 'Publish'}
  <Confirm bind:this={publishing} title="{verb} this run{detail.published || (!is_published && with_texts) ? '’s texts' : '’s scores'}?" act={verb} safe="Leave as it is" danger={() => change(is_published || with_texts ? { published: !is_published } : { scores_published: true })} problem={form.says}>
    {@render which()}
    {#if is_published}<p>The run gets the audience that it had before. Readers keep what they have copied.</p>
    {:else}
      <p>{with_texts ? 'Everyone who can open this website will read its system prompt, prompts, answers and gradings.' : 'Visitors will see its name, the names of its model and tasks, its scores and each item’s verdict, but none of its texts.'}</p>
      {#if detail.can_publish && detail.can_publish_scores}<label class="row"><input type="checkbox" bind:checked={wants_texts} /> Also publish its texts</label>{/if}
    {/if}
  </Confirm>
{/if}
<Confirm bind:this={removing} title="Remove this run?" act="Remove run" safe="Keep run" danger={remove} problem={form.says}>
  {@render which()}
  <p>Its scores and answers are erased, with the texts that no other run uses. This cannot be undone.</p>
  {#if !session.is_local}<p>{detail.mine ? 'If another researcher has submitted it too, it stays for them.' : 'You have not submitted it, so it is removed for every researcher who has.'}</p>{/if}
</Confirm>
