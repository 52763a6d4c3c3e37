<script lang="ts">
  import { DELETE, GET, POST, answer, type Schemas } from '../../lib/api.ts';
  import { Form } from '../../lib/form.svelte.ts';
  import { counted, kNone } from '../../lib/format.ts';
  import { resource } from '../../lib/resource.svelte.ts';
  import { place } from '../../lib/router.svelte.ts';
  import Confirm from '../controls/Confirm.svelte';
  import Field from '../controls/Field.svelte';
  import Filters from '../controls/Filters.svelte';
  import Pager from '../controls/Pager.svelte';
  import Secret from '../controls/Secret.svelte';
  import Shown from '../display/Shown.svelte';
  import When from '../display/When.svelte';
  import { token_state } from '../../lib/words.ts';
  const all = $derived(place.query.get('all') === 'true');
  const page = resource((signal) => GET('/operator/tokens', { params: { query: { all: all || undefined, cursor: place.query.get('cursor') ?? undefined } }, signal }));
  let role = $state<'worker' | 'coordinator' | 'researcher'>('worker'), owner = $state(''), name = $state(''), uses = $state('1'), hours = $state('24');
  let made = $state.raw<Schemas['NewJoinToken'] | null>(null);
  let meant = $state.raw<Schemas['JoinToken'] | null>(null);
  let confirm = $state<Confirm>();
  const form = new Form(), revoking = new Form();
  const whole = (text: string) => (/^[0-9]+$/.test(text.trim()) ? '' : 'Enter a whole number.');

  async function make(event: SubmitEvent & { currentTarget: HTMLFormElement }) {
    event.preventDefault();
    const got = await form.send(event.currentTarget, { uses: whole(uses), hours: whole(hours) }, () => answer(POST('/operator/tokens', { body: { role, owner: owner.trim(), name: name.trim(), uses: Number(uses), hours: Number(hours) } })));
    if (got === null || got === true) return;
    made = got;
    void page.load();
  }
  function ask(token: Schemas['JoinToken']) {
    meant = token;
    revoking.problem = null;  // It was of another one.
    confirm?.ask();
  }
  async function revoke(): Promise<boolean> {
    const id = meant?.id ?? '';
    const got = await revoking.send(null, {}, () => answer(DELETE('/operator/tokens/{id}', { params: { path: { id } } })));
    if (got !== null) void page.load();
    return got !== null;
  }
</script>

<section class="card stack">
  <form class="make" onsubmit={make} novalidate>
    <div class="pick"><label for="role">Role</label><select id="role" bind:value={role}><option value="worker">worker</option><option value="coordinator">coordinator</option><option value="researcher">researcher</option></select></div>
    <Field label="Owner" bind:value={owner} problem={form.wrong('owner')} maxlength={96} autocomplete="off" dir="auto" />
    <Field label="Name" bind:value={name} problem={form.wrong('name')} maxlength={64} autocomplete="off" dir="auto" />
    <Field label="Uses (0 = unlimited)" bind:value={uses} problem={form.wrong('uses')} inputmode="numeric" />
    <Field label="Valid for (hours)" bind:value={hours} problem={form.wrong('hours')} inputmode="numeric" />
    <button disabled={form.is_busy}>Create token</button>
  </form>
  {#if form.says !== ''}<p role="alert">{form.says}</p>{/if}
  {#if made}
    {@const command = made.commands.find((one) => one.kind === 'program')?.command}
    <Secret secret={command ?? made.secret} what={command === undefined ? 'the token' : 'the command'} />
  {/if}
  <Filters name="all" label="Filter tokens" choices={[{ value: '', text: 'Active' }, { value: 'true', text: 'All' }]} />
  <Shown of={page} what="The list of tokens" bars={4}>
    {#snippet children(data)}
      {#if data.items.length === 0}<p class="second">{all ? 'There are no tokens yet.' : 'There are no active tokens.'}</p>
      {:else}
        <table class="table">
          <thead><tr><th>Token</th><th>Owner</th><th class="right wide">Used</th><th class="wide">Created</th><th>State</th><th><span class="visually-hidden">Revoke</span></th></tr></thead>
          <tbody>
            {#each data.items as token (token.id)}
              <tr>
                <td>{#if token.name}<bdi class="strong line">{token.name}</bdi>{/if}<a class="mono prefix" href="/operator/audit?target={token.id}">{token.prefix}…</a></td>
                <td><bdi class="line">{token.owner?.name ?? kNone}</bdi><span class="caption">{token.role}</span></td><td class="right wide">{token.used}{token.uses === 0 ? '' : ` of ${token.uses}`}</td><td class="wide"><When ms={token.created_at_ms} /></td>
                <td>{token_state(token)}{#if token.state === 'open'}<span class="caption line">expires <When ms={token.expires_at_ms} how="ahead" /></span>{/if}</td>
                <td class="right">{#if token.revoked_at_ms === null}<button class="small" onclick={() => ask(token)}>Revoke<span class="visually-hidden"> {token.prefix}</span></button>{/if}</td>
              </tr>
            {/each}
          </tbody>
        </table>
      {/if}
    {/snippet}
  </Shown>
</section>
{#if page.data}<Pager next={page.data.next} />{/if}
<Confirm bind:this={confirm} title="Revoke {meant?.prefix ?? ''}…?" act="Revoke token" danger={revoke} problem={revoking.says}><p>The token will stop working, and every machine or user that joined with it will lose access within seconds. It has been used {counted(meant?.used ?? 0, 'time')}.</p></Confirm>

<style>
  .make { display: grid; grid-template-columns: auto minmax(0, 2fr) minmax(0, 2fr) minmax(0, 1fr) minmax(0, 1fr) auto; gap: 0.75rem; align-items: end }
  .pick { display: flex; flex-direction: column; gap: 0.25rem; min-width: 0 }
  @media (max-width: 1023px) { .make { grid-template-columns: minmax(0, 1fr) } }
  .line { display: block }
  .prefix { display: inline-block; min-height: 1.5rem; overflow-wrap: anywhere }
  @media (max-width: 639px) { .wide { display: none } .table { table-layout: fixed } th:last-child { width: 4.75rem } td { overflow-wrap: anywhere } }
</style>
