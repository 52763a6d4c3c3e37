<script lang="ts">
  import Field from '../parts/controls/Field.svelte';
  import Sheet from '../parts/display/Sheet.svelte';
  import { POST, answer } from '../lib/api.ts';
  import { link_secret } from '../lib/access/transport.ts';
  import { Form, password_problem } from '../lib/form.svelte.ts';
  import { session } from '../lib/session.svelte.ts';
  import { place } from '../lib/router.svelte.ts';
  let password = $state('');
  let is_set = $state(false);
  const form = new Form();
  const token = $derived(link_secret('token', place.query) ?? '');

  async function set(event: SubmitEvent & { currentTarget: HTMLFormElement }) {
    event.preventDefault();
    const got = await form.send(event.currentTarget, { password: password_problem(password) }, () => answer(POST('/auth/reset', { body: { token, password } })));
    if (got === null) return;
    session.end();
    is_set = true;
  }
</script>

<Sheet title={is_set ? 'Password changed' : 'Choose a new password'}>
  {#if is_set}
    <p>You have been signed out on all devices, and your API tokens have been revoked. <a href="/sign-in">Sign in</a> with your new password.</p>
  {:else if token.length < 16}
    <p>This link is incomplete. Open the full link from the email, or <a href="/forgot">request a new one</a>.</p>
  {:else}
    <form class="stack" onsubmit={set} novalidate>
      <Field label="New password" type="password" bind:value={password} problem={form.wrong('password')} hint="Use at least 12 characters." autocomplete="new-password" name="password" />
      {#if form.says !== ''}<p role="alert">{form.says}</p>{/if}
      <p class="row apart"><button class="primary" disabled={form.is_busy}>Set password</button>{#if form.problem?.status === 410}<a href="/forgot">Request a new link</a>{/if}</p>
    </form>
  {/if}
</Sheet>
