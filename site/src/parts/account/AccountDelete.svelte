<script lang="ts">
  import { POST, answer, type Schemas } from '../../lib/api.ts';
  import { Form } from '../../lib/form.svelte.ts';
  import { session } from '../../lib/session.svelte.ts';
  import { go } from '../../lib/router.svelte.ts';
  import Confirm from '../controls/Confirm.svelte';
  import Field from '../controls/Field.svelte';
  let { user }: { user: Schemas['User'] } = $props();
  let password = $state('');
  let confirm = $state<Confirm>();
  const form = new Form();

  // What was typed and refused before is not asked about again.
  function ask() {
    password = '';
    form.own = {};
    form.problem = null;
    confirm?.ask();
  }
  async function deleted(): Promise<boolean> {
    const got = await form.send(null, { password: password === '' ? 'Enter your password.' : '' }, () => answer(POST('/me/delete', { body: { password } })));
    if (got === null) return false;
    session.end();
    go('/');
    return true;
  }
</script>

<section class="card stack">
  <h2>Delete account</h2>
  <div class="columns">
    <div><h3>Deleted</h3><ul><li>Your name, email address and password</li><li>Your tokens and sessions</li><li>Your machines’ labels (the machines are disconnected)</li></ul></div>
    <div><h3>Kept</h3><ul><li>Your jobs and results. Only operators still see your name on them</li><li>Your machines’ answers, under their IDs</li></ul></div>
  </div>
  <p><button onclick={ask}>Delete account…</button></p>
</section>
<Confirm bind:this={confirm} title="Delete the account {user.name}?" act="Delete account" danger={deleted} problem={form.says}>
  <p>The account is deleted immediately and you receive a confirmation email. This cannot be undone.</p>
  <Field label="Password" type="password" bind:value={password} problem={form.wrong('password')} autocomplete="current-password" />
</Confirm>

<style>
  ul { margin: 0.35rem 0 0; padding-left: 1.1rem; color: var(--text-2); font-size: var(--size-13) }
</style>
