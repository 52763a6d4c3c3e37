<script lang="ts">
  import Field from '../parts/controls/Field.svelte';
  import Sheet from '../parts/display/Sheet.svelte';
  import { GET, POST, answer } from '../lib/api.ts';
  import { link_secret } from '../lib/access/transport.ts';
  import { Form, email_problem, password_problem } from '../lib/form.svelte.ts';
  import { session } from '../lib/session.svelte.ts';
  import { go, place } from '../lib/router.svelte.ts';

  let name = $state(''), email = $state(''), password = $state('');
  let free = $state('');  // What is known of the name.
  let is_sent = $state(false);
  const form = new Form();
  const invitation = $derived(link_secret('invitation', place.query));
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
    const own = { name: name.trim() === '' ? 'Enter a name.' : '', email: invitation === null ? email_problem(email.trim()) : '', password: password_problem(password) };
    if (invitation !== null) return accept(event.currentTarget, own, invitation);
    const got = await form.send(event.currentTarget, own, () => answer(POST('/auth/register', { body: { name: name.trim(), email: email.trim(), password } })));
    if (got === null) return;
    await session.refresh_site();
    is_sent = true;
  }
  async function accept(element: HTMLFormElement, own: Record<string, string>, token: string) {
    const got = await form.send(element, own, () => answer(POST('/auth/accept-invitation', { body: { token, name: name.trim(), password } })));
    if (got === null || got === true) return;
    session.take(got);
    go('/', { replace: true });
  }
</script>

{#if session.site.registration === 'closed'}
  <Sheet title="Registration is closed">
    <p>Ask an operator to create an account for you. If you have one, <a href="/sign-in">sign in</a>.</p>
  </Sheet>
{:else if session.site.registration === 'invite' && invitation === null}
  <Sheet title="Invitation required">
    <p>This pool accepts new users only by invitation. Ask an operator to invite you, then open the link that you receive. If you have an account, <a href="/sign-in">sign in</a>.</p>
  </Sheet>
{:else if invitation !== null && !/^[\w-]{16,128}$/.test(invitation)}
  <Sheet title="Accept your invitation">
    <p>This link is incomplete. Open the full link from the invitation.</p>
  </Sheet>
{:else if is_sent && !session.site.has_mailer}
  <Sheet title="Ask an operator to confirm your account">
    <p>Email is not set up for this pool, so you will not receive a confirmation link. Tell an operator that you have registered as <strong dir="auto">{name.trim()}</strong>. You can <a href="/sign-in">sign in</a> once they have confirmed the account.</p>
    <p class="second small-text">If you run this pool, enter <code>muster user confirm NAME --role operator</code> on its server. Your account then owns the runs that you submit there.</p>
  </Sheet>
{:else if is_sent}
  <Sheet title="Check your email">
    <p>A confirmation link will be sent to <strong>{email.trim()}</strong>. Open it within 24 hours on any device, and enter your password to sign in.</p>
    <p class="second small-text">If no email arrives within a few minutes, check your spam folder or <button class="small" onclick={() => (is_sent = false)}>try again</button></p>
  </Sheet>
{:else}
  <Sheet title={invitation === null ? 'Create account' : 'Accept your invitation'}>
    {#if invitation !== null}<p class="second">Choose a name and a password. The account will have the email address that was invited.</p>
    {:else if !session.site.has_mailer}<p class="second">Email is not set up for this pool, so an operator must confirm your account before you can sign in.</p>{/if}
    <form class="stack" onsubmit={register} novalidate>
      <Field label="Name" bind:value={name} oninput={typed} hint={free || 'Signed-in users see this name next to your jobs.'} problem={form.wrong('name')} autocomplete="username" maxlength={64} name="name" dir="auto" />
      {#if invitation === null}<Field label="Email" type="email" bind:value={email} problem={form.wrong('email')} hint="Only you and the operators can see this address." autocomplete="email" name="email" />{/if}
      <Field label="Password" type="password" bind:value={password} problem={form.wrong('password')} hint="Use at least 12 characters." autocomplete="new-password" name="password" />
      {#if form.says !== ''}<p role="alert">{form.says}</p>{/if}
      <p><button class="primary" disabled={form.is_busy}>Create account</button></p>
    </form>
    <p class="second small-text">Already have an account? <a href="/sign-in">Sign in</a></p>
  </Sheet>
{/if}
