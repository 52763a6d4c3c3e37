<script lang="ts">
  // Lend a machine: how, and what is risked? The page waits with you until the machine is there.
  import RegisterLink from '../parts/account/RegisterLink.svelte';
  import BeforeJoining from '../parts/join/BeforeJoining.svelte';
  import Command from '../parts/controls/Command.svelte';
  import Downloads from '../parts/join/Downloads.svelte';
  import EngineSetup from '../parts/join/EngineSetup.svelte';
  import JoinedMachine from '../parts/join/JoinedMachine.svelte';
  import JoinEngine from '../parts/join/JoinEngine.svelte';
  import JoinLimits from '../parts/join/JoinLimits.svelte';
  import ProblemBox from '../parts/display/ProblemBox.svelte';
  import Shape from '../parts/display/Shape.svelte';
  import When from '../parts/display/When.svelte';
  import WhoAsks from '../parts/account/WhoAsks.svelte';
  import { downloads_origin } from '../lib/access/transport.ts';
  import { DELETE, GET, POST, answer, type Problem, type Schemas } from '../lib/api.ts';
  import { join_line, join_method, limit_problem, offered_processors, type JoinChoices, type Limits } from '../lib/join.ts';
  import { engine_obstacle, offered_wheel, type Engine } from '../lib/engines/lent_engines.ts';
  import { listen } from '../lib/live.svelte.ts';
  import { resource } from '../lib/resource.svelte.ts';
  import { session } from '../lib/session.svelte.ts';

  const ways: { kind: Schemas['JoinCommand']['kind']; text: string; about: string }[] = [
    { kind: 'program', text: 'Linux binary', about: 'Runs on Linux without root. The portable build needs glibc 2.28, as in RHEL 8 and Ubuntu 20.04, and a Debian build needs 2.36.' },
    { kind: 'docker', text: 'Docker', about: 'Uses the muster-worker image. The container does not run as root, cannot read your files and returns after a reboot.' },
  ];
  const downloads = resource((signal) => GET('/downloads', { signal }));
  let picked = $state<Schemas['JoinCommand']['kind'] | null>(null);
  let choices = $state<JoinChoices>({ limits: { threads: '', memory: '', disk: '', hours: '' }, service: false, engine: 'native', gpus: false, make: 'NVIDIA' });
  let token = $state.raw<Schemas['NewJoinToken'] | null>(null);
  let standing = $state.raw<Schemas['JoinToken'] | null>(null);
  let problem = $state.raw<Problem | null>(null);
  let not_revoked = $state('');
  let is_busy = $state(false);
  const offered = $derived(token === null ? ways : ways.filter((way) => token!.commands.some((command) => command.kind === way.kind)));
  const kind = $derived(join_method(picked, offered.map((way) => way.kind), downloads.data?.items ?? []));
  const site = $derived(offered_processors(downloads.data?.items ?? []).length > 0 ? downloads_origin() : null);
  const gpus = $derived(choices.gpus ? choices.make : null);
  const wheel = $derived(offered_wheel(downloads.data?.items ?? []));
  const obstacle = (one: Engine) => engine_obstacle(one, kind, gpus, wheel);
  const engine = $derived([choices.engine, 'native' as const].find((one) => obstacle(one) === '') ?? 'llama');
  const line_for = (plain: string) => join_line(kind, plain, { ...choices, engine }, site, Intl.DateTimeFormat().resolvedOptions().timeZone);
  const command = $derived(line_for(token?.commands.find((one) => one.kind === kind)?.command ?? token?.commands[0]?.command ?? ''));
  const has_bad_limit = $derived(Object.entries(choices.limits).some(([name, text]) => limit_problem(name as keyof Limits, text) !== ''));

  async function make() {
    if (is_busy) return;
    is_busy = true;
    const got = await answer(POST('/me/join-tokens', { body: { uses: 1, hours: 24 } }));
    is_busy = false;
    problem = got?.problem ?? null;
    not_revoked = '';
    if (got?.data) {
      token = got.data;
      standing = got.data;
    }
  }
  async function revoke() {
    if (!token) return;
    const got = await answer(DELETE('/me/join-tokens/{id}', { params: { path: { id: token.id } } }));
    not_revoked = got?.problem ? (got.problem.detail ?? got.problem.title) : '';
    if (!got?.problem) token = standing = null;
  }
  async function look() {
    const asked = token;
    if (!asked) return;
    const got = await answer(GET('/me/join-tokens/{id}', { params: { path: { id: asked.id } } }));
    if (got?.data && token === asked) standing = got.data;  // Else it was revoked meanwhile, or another one was made.
  }
  listen(() => (token ? ['pool'] : []), { machine: (event) => event.joined && void look(), resync: () => void look() });
  // One that was there before joins as well; so it is asked for now and then.
  $effect(() => {
    if (!token || standing?.state !== 'open') return;
    const timer = setInterval(() => void look(), 5000);
    return () => clearInterval(timer);
  });
</script>

<svelte:head><title>{standing?.state === 'used' ? 'Machine joined' : 'Lend a machine'} · muster</title></svelte:head>

<div class="stack tight">
  <h1>Lend a machine</h1>
  <p class="lead second">Run one command on the machine. The worker makes one outbound connection, so you do not need to open any ports.</p>
</div>

<div class="grid">
  <ol class="plain-list steps">
    <li class="card stack">
      <h2><span class="number">1</span> Choose what to lend</h2>
      <fieldset class="stack tight">
        <legend class="visually-hidden">How to run the worker</legend>
        {#each offered as way (way.kind)}
          <label class="way"><input type="radio" name="way" value={way.kind} checked={way.kind === kind} onclick={() => (picked = way.kind)} /><span><strong>{way.text}</strong><br /><span class="second small-text">{way.about}</span></span></label>
        {/each}
      </fieldset>
      {#if !session.lacks('accounts')}<JoinLimits bind:choices {kind} /><JoinEngine bind:choices {engine} {obstacle} />{/if}
    </li>
    <li class="card stack">
      <h2><span class="number">2</span> Run the join command</h2>
      {#if !session.known}<WhoAsks /><p class="second">&nbsp;</p>
      {:else if session.lacks('accounts')}
        <p>Ask the pool’s operator to run this on the server. <span class="second">It prints a join command that is valid for 24 hours.</span></p>
        <Command command="muster token create --owner NAME {kind === 'program' ? '--print_join_command' : '--print_docker_command'}" label="Copy" />
      {:else if !session.user}
        <p>Sign in to create a join command. <span class="second">Its token admits one machine and is valid for 24 hours.</span></p>
        <p class="row"><a class="button primary" href="/sign-in?back=/join">Sign in</a><RegisterLink /></p>
      {:else if !token}
        <p><button class="primary" disabled={is_busy} onclick={make}>Create join command</button></p>
      {:else}
        <EngineSetup {kind} {engine} {gpus} {wheel} />
        {#if downloads.data}<BeforeJoining {kind} {engine} files={downloads.data.items} />{/if}
        {#if has_bad_limit}<p>Correct the limit above to see the command.</p>{:else}<Command {command} label="Copy" />{/if}
        {#if standing?.state === 'open'}<p class="row"><span class="second small-text">This command is shown only once. It admits one machine and expires <When ms={token.expires_at_ms} how="ahead" />.</span><button class="small" onclick={revoke}>Revoke</button></p>
        {:else if standing?.state === 'used'}<p class="row"><span class="second small-text">This command has been used. Each machine needs its own command.</span><button class="small" disabled={is_busy} onclick={make}>Create another</button></p>
        {:else}<p class="second small-text">This command is no longer valid.</p>{/if}
        {#if not_revoked !== ''}<p role="alert">The token could not be revoked: {not_revoked}</p>{/if}
      {/if}
      {#if problem}<ProblemBox {problem} what="The join command" failed="created" again={make} />{/if}
      {#if downloads.problem}<ProblemBox problem={downloads.problem} what="The downloads" again={() => void downloads.load()} />{/if}
      <Downloads files={downloads.data?.items ?? []} />
    </li>
    <li class="card stack">
      <h2><span class="number">3</span> Wait for the machine to join</h2>
      {#if !standing}<p class="second">This page updates when the machine joins.</p>
      {:else if standing.state === 'open'}<p class="row waiting"><Shape of="waiting" /><span><span role="status">Waiting for the machine.</span> The command was created <When ms={standing.created_at_ms} />.</span></p>
        <p class="second small-text">If the worker cannot join, it prints the reason {#if kind === 'docker'}in <code>docker logs</code>{:else}in its terminal. <code>muster doctor</code> checks the setup and names the fix{/if}.</p>
      {:else if standing.state === 'used'}
        {#each standing.machines as machine (machine)}<JoinedMachine {machine} />{/each}
        {#if !session.lacks('machines')}<p><a class="button" href="/machines/mine">My machines</a></p>{/if}
      {:else}<p class="row" role="status"><Shape of="cancelled" />The token is {standing.state}. <button class="small" onclick={make}>Create another</button></p>{/if}
    </li>
  </ol>
  <aside class="card stack">
    <h2>What to expect</h2>
    <ul>
      <li>The worker receives prompts and downloads model weights. It never runs code that comes with a model.</li>
      <li>It computes at low priority, so your own programs come first. It frees its memory after a minute without work.</li>
      <li>Pause gives you the machine back within seconds, under My machines or with <code>muster machine pause --for 2h</code>.</li>
      <li><code>muster status</code> on the machine shows what it does, what it has contributed and its disk use.</li>
      <li>Ctrl-C or <code>docker stop -t 70</code> stops the worker within a minute without losing work.</li>
      <li>The machine’s ID, hardware and item counts are public. Only you and the operators can see its label, hours and disk use.</li>
      <li>Its answers are compared with those of other machines. A machine that is outvoted repeatedly is quarantined.</li>
    </ul>
    <p><a href="/docs/lending">More about lending</a></p>
    {#if session.user}<p class="small-text second">You can also create a command for a colleague. Each command admits one machine.</p>{/if}
  </aside>
</div>

<style>
  .lead { font-size: var(--size-17); max-width: 62ch }
  .grid { display: grid; grid-template-columns: minmax(0, 2fr) minmax(0, 1fr); gap: 1rem; align-items: start }
  .steps { display: flex; flex-direction: column; gap: 1rem; min-width: 0 }
  h2 { margin: 0 !important; display: flex; align-items: center; gap: 0.6rem }
  .number { display: inline-grid; place-items: center; width: 1.6rem; height: 1.6rem; border-radius: 50%; background: var(--selected); font-size: var(--size-13) }
  .way { display: flex; gap: 0.75rem; align-items: flex-start; color: var(--text); font-size: var(--size-15); padding: 0.35rem 0 }
  .waiting { flex-wrap: nowrap }
  .way input { margin-top: 0.2rem }
  aside ul { margin: 0; padding-left: 1.1rem; display: flex; flex-direction: column; gap: 0.5rem; font-size: var(--size-13); color: var(--text-2) }
  @media (max-width: 1023px) { .grid { grid-template-columns: minmax(0, 1fr) } }
</style>
