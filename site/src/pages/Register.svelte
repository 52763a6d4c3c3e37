<script lang="ts">
  import Field from '../parts/Field.svelte';
  import Sheet from '../parts/Sheet.svelte';
  import { GET, POST, answer } from '../lib/api.ts';
  import { Form, email_problem, password_problem } from '../lib/form.svelte.ts';

  let name = $state(''), email = $state(''), password = $state('');
  let free = $state('');  // What is known of the name.
  let is_sent = $state(false);
  const form = new Form();
  let timer: ReturnType<typeof setTimeout> | undefined;

  function typed() {
    clearTimeout(timer);
    free = '';
    timer = setTimeout(async () => {
      const asked = name.trim();
      if (asked === '') return;
      const got = await answer(GET('/auth/names/{name}', { params: { path: { name: asked } } }));
      if (asked === name.trim() && got?.data) free = got.data.free ? 'This name is available.' : got.data.reason;
    }, 300);
  }
  async function register(event: SubmitEvent & { currentTarget: HTMLFormElement }) {
    event.preventDefault();
    const own = { name: name.trim() === '' ? 'Enter a name.' : '', email: email_problem(email.trim()), password: password_problem(password) };
    const got = await form.send(event.currentTarget, own, () => answer(POST('/auth/register', { body: { name: name.trim(), email: email.trim(), password } })));
    if (got !== null) is_sent = true;
  }
</script>

{#if is_sent}
  <Sheet title="Check your email">
    <p>A confirmation link will be sent to <strong>{email.trim()}</strong>. Open it within 24 hours on any device, and enter your password to sign in.</p>
    <p class="second small-text">If no email arrives within a few minutes, check your spam folder or <button class="small" onclick={() => (is_sent = false)}>try again</button></p>
  </Sheet>
{:else}
  <Sheet title="Create account">
    <form class="stack" onsubmit={register} novalidate>
      <Field label="Name" bind:value={name} oninput={typed} hint={free || 'Signed-in users see this name next to your jobs.'} problem={form.wrong('name')} autocomplete="username" maxlength={64} name="name" dir="auto" />
      <Field label="Email" type="email" bind:value={email} problem={form.wrong('email')} hint="Only you and the operators can see this address." autocomplete="email" name="email" />
      <Field label="Password" type="password" bind:value={password} problem={form.wrong('password')} hint="Use at least 12 characters." autocomplete="new-password" name="password" />
      {#if form.says !== ''}<p role="alert">{form.says}</p>{/if}
      <p><button class="primary" disabled={form.is_busy}>Create account</button></p>
    </form>
    <p class="second small-text">Already have an account? <a href="/sign-in">Sign in</a></p>
  </Sheet>
{/if}
