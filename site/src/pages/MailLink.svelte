<script lang="ts">
  // Where a mail's link leads: a page that asks first, since programs that scan mail open links, too.
  import Field from '../parts/controls/Field.svelte';
  import Sheet from '../parts/display/Sheet.svelte';
  import { POST, answer, type Schemas } from '../lib/api.ts';
  import { link_secret } from '../lib/access/transport.ts';
  import { Form } from '../lib/form.svelte.ts';
  import { kMailWords } from '../lib/mail.ts';
  import { session } from '../lib/session.svelte.ts';
  import { capital } from '../lib/words.ts';
  import { place } from '../lib/router.svelte.ts';

  const form = new Form();
  const is_verify = $derived(place.path === '/verify');
  const token = $derived(link_secret('token', place.query) ?? '');
  let password = $state('');
  let is_done = $state(false);
  // The link says which kind it stops: whose.kind.seal.
  const kind = $derived(kMailWords[token.split('.')[1] as Schemas['MailKind']]);
  let off = $state.raw<Schemas['Notification'] | null>(null);

  async function confirm(event: SubmitEvent & { currentTarget: HTMLFormElement }) {
    event.preventDefault();
    const got = await form.send(event.currentTarget, { password: password === '' ? 'Enter your password.' : '' }, () => answer(POST('/auth/verify', { body: { token, password } })));
    if (got === null || got === true) return;
    session.take(got);
    is_done = true;
  }
  async function stop() {
    const got = await form.send(null, {}, () => answer(POST('/unsubscribe', { body: { token } })));
    if (got !== null && got !== true) off = got;
  }
</script>

<Sheet title={is_verify ? 'Confirm your email address' : 'Unsubscribe'}>
  {#if token.length < 16}
    <p>This link is incomplete. Open the full link from the email.</p>
  {:else if is_done}
    <p>Your email address is confirmed and you are signed in. <a href="/">View the pool</a></p>
  {:else if off}
    <p>You will no longer receive “{kMailWords[off.kind]}” emails. <a href="/account/notifications">Notification settings</a></p>
  {:else if is_verify}
    <form class="stack" onsubmit={confirm} novalidate>
      <Field label="Password" type="password" bind:value={password} problem={form.wrong('password')} hint="Enter the password of your muster account." autocomplete="current-password" name="password" />
      {#if form.says !== ''}<p role="alert">{form.says}</p>{/if}
      <p class="row apart"><button class="primary" disabled={form.is_busy}>Confirm</button><a href="/forgot">Forgot your password?</a></p>
    </form>
    {#if form.problem}<p class="second small-text"><a href="/register">Register again</a> or <a href="/sign-in">sign in</a></p>{/if}
  {:else}
    <p class="second">Do you want to stop receiving {kind ? `“${kind}” emails` : 'emails of this type'}?</p>
    {#if form.problem}<p role="alert">{capital(form.problem.detail ?? form.problem.title)}</p>{/if}
    <p><button class="primary" disabled={form.is_busy} onclick={stop}>Unsubscribe</button></p>
  {/if}
</Sheet>
