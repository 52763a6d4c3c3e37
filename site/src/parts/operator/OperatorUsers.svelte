<script lang="ts">
  import { GET, PATCH, POST, answer, type Schemas } from '../../lib/api.ts';
  import { Form } from '../../lib/form.svelte.ts';
  import { count } from '../../lib/format.ts';
  import { resource } from '../../lib/resource.svelte.ts';
  import { session } from '../../lib/session.svelte.ts';
  import { place } from '../../lib/router.svelte.ts';
  import Confirm from '../controls/Confirm.svelte';
  import Empty from '../display/Empty.svelte';
  import Filters from '../controls/Filters.svelte';
  import OperatorInvitations from './OperatorInvitations.svelte';
  import Pager from '../controls/Pager.svelte';
  import Search from '../controls/Search.svelte';
  import Secret from '../controls/Secret.svelte';
  import Shown from '../display/Shown.svelte';
  import When from '../display/When.svelte';
  let { changed_user }: { changed_user: () => void } = $props();
  const unconfirmed = $derived(place.query.get('unconfirmed') === 'true');
  const page = resource((signal) => GET('/operator/users', { params: { query: { unconfirmed: unconfirmed || undefined, q: place.query.get('q') ?? undefined, cursor: place.query.get('cursor') ?? undefined } }, signal }));
  const kRoles: { role: Schemas['UserRole']; act: string; says: string }[] = [
    { role: 'lender', act: 'Make lender', says: 'This user will only be able to lend machines. Their API tokens will be revoked.' },
    { role: 'researcher', act: 'Make researcher', says: 'This user will be able to lend machines and evaluate models, but not to manage the pool.' },
    { role: 'operator', act: 'Make operator', says: 'This user will have full control over all jobs, machines and accounts.' },
  ];
  const form = new Form();
  let confirm = $state<Confirm>();
  type Change = Schemas['OperatorUserPatch'] | 'confirm' | 'reset';
  let reset = $state.raw<{ id: string; link: string } | null>(null);
  let meant = $state.raw<{ user: Schemas['OperatorUser']; change: Change; act: string; says: string } | null>(null);

  function ask(user: Schemas['OperatorUser'], change: Change, act: string, says: string) {
    meant = { user, change, act, says };
    form.problem = null;  // It was of another act.
    confirm?.ask();
  }
  async function changed(): Promise<boolean> {
    if (!meant) return false;
    const { user, change } = meant;
    const params = { path: { id: user.id } };
    if (change === 'reset') {
      const made = await form.send(null, {}, () => answer(POST('/operator/users/{id}/reset-link', { params })));
      if (made !== null && made !== true) reset = { id: user.id, link: location.origin + made.link };
      return made !== null;
    }
    const got = change === 'confirm'
      ? await form.send(null, {}, () => answer(POST('/operator/users/{id}/confirm', { params })))
      : await form.send(null, {}, () => answer(PATCH('/operator/users/{id}', { params, body: change })));
    if (got !== null) void page.load();
    changed_user();
    return got !== null;
  }
</script>

{#if !unconfirmed}<OperatorInvitations />{/if}
<div class="row apart"><Filters name="unconfirmed" label="Filter users" choices={[{ value: '', text: 'All' }, { value: 'true', text: 'Awaiting confirmation' }]} /><Search label="Search by name or email" /></div>
<section class="card" aria-label="Users">
  <Shown of={page} what="The list of users" bars={6}>
    {#snippet children(data)}
      {#if data.items.length === 0}<Empty says={unconfirmed && !place.query.has('q') ? 'No registration awaits confirmation.' : 'No accounts match this search.'} />
      {:else}
        <table class="table">
          <thead><tr><th>Name</th><th class="wide">Email</th><th class="wide">Role</th><th class="right wide">Machines</th><th class="right wide">Jobs</th><th class="wide">Last seen</th><th>Actions</th></tr></thead>
          <tbody>
            {#each data.items as user (user.id)}
              <tr>
                <td><a class="name cut" dir="auto" title={user.name} href="/operator/audit?actor={encodeURIComponent(user.name)}">{user.name}</a>{#if user.disabled_at_ms !== null}<br /><span class="second">disabled</span>{/if}<span class="narrow second">{user.role}, {user.email}{user.email_verified ? '' : ' (not confirmed)'}</span></td>
                <td class="wide">{user.email}{#if !user.email_verified}<br /><span class="second">not confirmed</span>{:else if user.email_pending}<br /><span class="second">changing to {user.email_pending}</span>{/if}</td><td class="wide">{user.role}</td>
                <td class="right wide"><a href="/operator/machines?owner={encodeURIComponent(user.name)}">{count(user.machines)}</a></td><td class="right wide"><a href="/operator/jobs?owner={encodeURIComponent(user.name)}">{count(user.jobs)}</a></td>
                <td class="wide">{#if user.seen_at_ms === null}never{:else}<When ms={user.seen_at_ms} />{/if}</td>
                <td><div class="acts">
                  {#if !user.email_verified}<button class="small" onclick={() => ask(user, 'confirm', 'Confirm account', `Anyone can type any address. Confirm only if you know that the owner of ${user.email} created this account.`)}>Confirm account</button>
                  {:else if user.email_pending}<button class="small" onclick={() => ask(user, 'confirm', 'Confirm address', `The account’s address will become ${user.email_pending}.`)}>Confirm address</button>{/if}
                  {#if user.name !== session.user?.name}
                    {#if user.email_verified && user.disabled_at_ms === null}<button class="small" onclick={() => ask(user, 'reset', 'Create reset link', 'Anyone who opens the link within 1 hour can set this account’s password. Give it only to the account’s owner.')}>Create reset link</button>{/if}
                    {#if user.disabled_at_ms === null}<button class="small" onclick={() => ask(user, { disabled: true }, 'Disable', 'This user will be signed out on all devices and cannot sign in. Their tokens, logins and run links are suspended until you enable the account. Their machines stay in the pool.')}>Disable</button>
                    {:else}<button class="small" onclick={() => ask(user, { disabled: false }, 'Enable', 'This user will be able to sign in again, and their tokens, logins and run links will work again.')}>Enable</button>{/if}
                    {#each kRoles as { role, act, says } (role)}{#if role !== user.role}<button class="small" onclick={() => ask(user, { role }, act, says)}>{act}</button>{/if}{/each}
                  {/if}
                </div></td>
              </tr>
              {#if reset?.id === user.id}<tr><td colspan="7"><Secret secret={reset.link} what="the reset link" /></td></tr>{/if}
            {/each}
          </tbody>
        </table>
      {/if}
    {/snippet}
  </Shown>
</section>
{#if page.data}<Pager next={page.data.next} />{/if}
<Confirm bind:this={confirm} title="{meant?.act ?? ''}: {meant?.user.name ?? ''}?" act={meant?.act ?? ''} danger={changed} problem={form.says}><p>{meant?.says}</p></Confirm>

<style>
  .name { display: inline-block; max-width: 14rem; vertical-align: bottom }
  .acts { display: flex; flex-wrap: wrap; gap: 0.35rem }
  .narrow { display: none }
  @media (max-width: 1023px) { .wide { display: none } .narrow { display: block } }
  @media (max-width: 639px) { .name { max-width: 8rem } }
</style>
