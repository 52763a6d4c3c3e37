<script lang="ts">
  // My tokens that let machines in.
  import Confirm from '../controls/Confirm.svelte';
  import Shape from '../display/Shape.svelte';
  import Shown from '../display/Shown.svelte';
  import When from '../display/When.svelte';
  import { DELETE, GET, answer, type Schemas } from '../../lib/api.ts';
  import { short } from '../../lib/format.ts';
  import { resource } from '../../lib/resource.svelte.ts';
  import { token_state } from '../../lib/words.ts';
  const tokens = resource((signal) => GET('/me/join-tokens', { params: { query: { limit: 200 } }, signal }));
  let meant = $state.raw<Schemas['JoinToken'] | null>(null);
  let confirm = $state<Confirm>();
  let problem = $state('');
  function ask(token: Schemas['JoinToken']) {
    meant = token;
    problem = '';
    confirm?.ask();
  }
  async function revoke(): Promise<boolean> {
    const got = await answer(DELETE('/me/join-tokens/{id}', { params: { path: { id: meant?.id ?? '' } } }));
    problem = got?.problem ? (got.problem.detail ?? got.problem.title) : '';
    if (problem === '') void tokens.load();
    return problem === '';
  }
  const sent_away = $derived(!meant || meant.used === 0 ? '' : ` The ${meant.used === 1 ? 'machine' : 'machines'} that joined with it will be disconnected within seconds.`);
  const shape = (token: Schemas['JoinToken']) => (token.state === 'open' ? 'waiting' : token.state === 'used' ? 'done' : 'cancelled');
</script>

<Shown of={tokens} what="Your tokens" bars={2}>
  {#snippet children(page)}
    {#if page.items.length === 0}<p class="second">You have no join tokens. <a href="/join">Create a join command</a></p>{/if}
    <ul class="plain-list">
      {#each page.items as token (token.id)}
        <li>
          <Shape of={shape(token)} /><span class="mono">{token.prefix}…</span>
          <span>{token_state(token)}{#each token.machines as machine (machine)}{' '}<a class="mono" href="/machines/{machine}">{short(machine)}</a>{/each}</span>
          <span class="second">created <When ms={token.created_at_ms} />{#if token.state === 'open'}, expires <When ms={token.expires_at_ms} how="ahead" />{/if}</span>
          {#if token.revoked_at_ms === null}<button class="small" onclick={() => ask(token)}>Revoke<span class="visually-hidden"> {token.prefix}</span></button>{/if}
        </li>
      {/each}
    </ul>
  {/snippet}
</Shown>
<Confirm bind:this={confirm} title="Revoke {meant?.prefix ?? ''}…?" act="Revoke token" danger={revoke} {problem}><p>The token will stop working.{sent_away}</p></Confirm>

<style>
  ul { display: flex; flex-direction: column; gap: 0.5rem; font-size: var(--size-13) }
  li { display: flex; flex-wrap: wrap; gap: 0.25rem 0.75rem; align-items: center }
</style>
