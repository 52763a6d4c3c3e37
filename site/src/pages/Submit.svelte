<script lang="ts">
  // Run an evaluation: what will it take? Checked while it is typed; the command line is always shown, and the same.
  import WayIn from '../parts/account/WayIn.svelte';
  import { untrack } from 'svelte';
  import Command from '../parts/controls/Command.svelte';
  import Field from '../parts/controls/Field.svelte';
  import SettingFields from '../parts/jobs/SettingFields.svelte';
  import Shape from '../parts/display/Shape.svelte';
  import TaskPicker from '../parts/scores/TaskPicker.svelte';
  import WhoAsks from '../parts/account/WhoAsks.svelte';
  import { GET, POST, answer, patience, type Schemas } from '../lib/api.ts';
  import { Form } from '../lib/form.svelte.ts';
  import { bytes, counted, parameters } from '../lib/format.ts';
  import { resource } from '../lib/resource.svelte.ts';
  import { add_to_query, kPromptTexts, request_fields, setting_problems, settings_from, shot_fields } from '../lib/run_settings.ts';
  import { listen } from '../lib/live.svelte.ts';
  import { session } from '../lib/session.svelte.ts';
  import { local, span } from '../lib/time.ts';
  import { sign_in_path } from '../lib/way_back.ts';
  import { run_path, same_run_sentence } from '../lib/words.ts';
  import { go, place } from '../lib/router.svelte.ts';

  const kVotes = [['', 'Default'], ['1', '1'], ['2', '2'], ['3', '3'], ['4', '4'], ['5', '5'], ['auto', 'auto (1 if proven)'], ['trusted', 'trusted (1 if trusted)']] as const;  // The usual one first.
  let model = $state(place.query.get('model') ?? '');
  let tasks = $state((place.query.get('tasks') ?? '').split(',').filter((name) => name !== ''));
  let limit = $state(place.query.get('limit') ?? '');
  let subset = $state(place.query.get('subset') ?? '');
  let shots = $state(place.query.get('shots') ?? '');
  let votes = $state<string>((kVotes.find(([value]) => value === place.query.get('votes')) ?? kVotes[0])[0]);
  let name = $state(place.query.get('name') ?? '');
  let is_private = $state(place.query.has('private'));
  let settings = $state(settings_from(place.query));
  let estimate = $state.raw<Schemas['Estimate'] | null>(null);
  let estimate_problem = $state('');
  // The estimate is made again when machines come, go or pause.
  let capacity = $state('');
  listen(() => (session.user ? ['pool'] : []), { pool: ({ machines }) => (capacity = [machines.connected, machines.paused, machines.paused_coordinators].join()) });
  const form = new Form();
  const known = resource((signal) => GET('/tasks', { signal }));

  const limit_wrong = $derived(limit.trim() === '' || Number(limit) > 0 ? '' : 'Enter a number of items, or a fraction between 0 and 1.');
  const subset_wrong = $derived(
    subset.trim() === '' ? '' : !/^[1-9]\d{0,8}$/.test(subset.trim()) ? 'Enter a whole number of questions.' : limit.trim() === '' ? '' : 'Enter either a subset or a limit.');
  const shots_wrong = $derived(shot_fields(shots) ? '' : 'Enter a whole number. For several tasks, you can enter hellaswag=10,mmlu=5.');
  const request = $derived({
    model: model.trim(), tasks, limit: limit.trim() === '' || limit_wrong !== '' ? null : Number(limit), ...(shot_fields(shots) ?? { num_fewshot: null }),
    subset: subset.trim() === '' || subset_wrong !== '' ? undefined : Number(subset),
    default_fewshot: true, redundancy: votes === 'auto' ? ('auto' as const) : votes === 'trusted' ? ('trusted' as const) : Number(votes) || undefined, private: is_private, ...request_fields(settings),
  });
  // The key is of what is asked: pressing twice, or again after a lost answer, asks for one run.
  const key = $derived.by(() => (void request, void name, crypto.randomUUID?.() ?? String(Math.random()).slice(2)));

  $effect(() => {
    void request;
    // What was wrong with it before need not be now.
    form.own = {};
    form.problem = null;
  });
  $effect(() => {
    const body = request;
    void capacity;
    if (!session.user) return;
    const controller = new AbortController();
    const timer = setTimeout(async () => {
      const signal = patience(controller);
      const got = await answer(POST('/estimates', { body, signal }), signal);
      if (got === null) return;
      estimate = got.data ?? null;
      estimate_problem = got.problem ? (got.problem.detail ?? got.problem.title) : '';
    }, 300);
    return () => (clearTimeout(timer), controller.abort());
  });
  const found = (pointer: string) => estimate?.problems.find((problem) => problem.pointer.startsWith(pointer))?.detail ?? '';
  const refused = (field: string) => form.wrong(field) || found(`/${field}`);
  // Said where it is, and once more where it is sent.
  const wrong = $derived({
    Model: form.wrong('model') || found('/model'), Tasks: form.wrong('tasks') || found('/tasks'),
    Name: form.wrong('name'), Subset: subset_wrong || form.wrong('subset'), Limit: limit_wrong || form.wrong('limit'), Shots: shots_wrong || form.wrong('num_fewshot') || found('/num_fewshot') || form.wrong('task_fewshot') || found('/task_fewshot'),
    ...Object.fromEntries(kPromptTexts.map(({ key, label }) => [label, refused(key)])),
    Generation: Object.values(setting_problems(settings))[0] ?? (refused('gen_kwargs') || refused('repeats') || refused('think_end_token')),
  });
  const all_wrong = $derived(Object.entries(wrong).flatMap(([what, text]) => (text === '' ? [] : [`${what}: ${text}`])).join(' · '));
  const model_hint = $derived(
    estimate?.model ? [parameters(estimate.model.parameters) + ' parameters', estimate.bytes === null ? '' : bytes(estimate.bytes), estimate.model.dtype].filter((part) => part !== '').join(', ')
    : estimate && request.model !== '' ? 'The name is checked when you submit the job.'
    : 'Enter a causal language model from the Hugging Face Hub.');

  // What is typed is in the URL, so that it is there again after signing in, and can be sent to somebody.
  $effect(() => {
    const query = new URLSearchParams();
    if (model.trim() !== '') query.set('model', model.trim());
    if (tasks.length > 0) query.set('tasks', tasks.join(','));
    if (limit.trim() !== '') query.set('limit', limit.trim());
    if (subset.trim() !== '') query.set('subset', subset.trim());
    if (shots.trim() !== '') query.set('shots', shots.trim());
    if (votes !== kVotes[0][0]) query.set('votes', votes);
    if (name.trim() !== '') query.set('name', name.trim());
    if (is_private) query.set('private', '1');
    add_to_query(settings, query);
    const text = query.toString().replaceAll('%2F', '/').replaceAll('%2C', ',');
    const url = place_of(text);
    untrack(() => url !== location.pathname + location.search && go(url, { replace: true }));
  });
  const place_of = (text: string) => (text === '' ? '/submit' : `/submit?${text}`);

  async function run(event: SubmitEvent & { currentTarget: HTMLFormElement }) {
    event.preventDefault();
    const own = { model: request.model === '' ? 'Enter a model name.' : '', tasks: tasks.length === 0 ? 'Select at least one task.' : '', limit: limit_wrong, subset: subset_wrong, num_fewshot: shots_wrong, ...setting_problems(settings) };
    const got = await form.send(event.currentTarget, own, () => answer(POST('/jobs', { body: { ...request, name: name.trim() || undefined } as Schemas['SubmitRequest'], params: { header: { 'Idempotency-Key': key } } })));
    if (got !== null && got !== true) go(run_path(got.job, got.run) + (got.warning ? '?notice=zero-shot' : ''));
  }
  const whole = (seconds: number) => Math.max(1, Math.round(seconds));
  const seconds = $derived(estimate?.seconds ? { low: whole(estimate.seconds.low), high: whole(estimate.seconds.high) } : null);
  const is_shared = $derived(seconds !== null && seconds.low !== seconds.high);
</script>

<svelte:head><title>Run an evaluation · muster</title></svelte:head>

<h1>Run an evaluation</h1>
{#if session.known && (!session.user || session.lacks('submit'))}
  <p class="prose">{session.lacks('accounts') || session.lacks('submit') ? 'This website cannot submit jobs. Log in to the pool with muster login and use the command line.' : 'Sign in to submit a job here, or use the command line if you are logged in to the pool there.'}</p>
  {#if !session.lacks('submit')}<WayIn />{/if}
  <div class="line"><Command command="muster run --llm_name ORG/NAME --tasks tinyMMLU" /></div>
{:else if session.user?.role === 'lender'}
  <p class="prose">Your account can only lend machines. Ask an operator for the researcher role to evaluate models.</p>
{:else}
  <form class="grid" onsubmit={run} novalidate>
    <div class="stack">
      <div class="card stack">
        <Field label="Model" bind:value={model} placeholder="gpt2, ORG/NAME or ORG/NAME@REVISION" hint={model_hint} problem={wrong.Model} autocomplete="off" autocapitalize="none" spellcheck="false" maxlength={300} />
        <fieldset>
          <legend>Tasks{#if wrong.Tasks !== ''}: <strong>{wrong.Tasks}</strong>{/if}</legend>
          {#if known.problem}<p>The list of tasks could not be loaded: {known.problem.detail} <button type="button" class="small" onclick={() => void known.load()}>Try again</button></p>{/if}
          {#if known.data}<TaskPicker list={known.data} bind:chosen={tasks} is_wrong={wrong.Tasks !== ''} />{/if}
        </fieldset>
        <div class="numbers">
          <Field label="Random subset" bind:value={subset} placeholder="all questions" inputmode="numeric" problem={wrong.Subset} />
          <Field label="Limit (items per task)" bind:value={limit} placeholder="all" inputmode="decimal" problem={wrong.Limit} />
          <Field label="Shots" bind:value={shots} placeholder="lm-eval’s default" problem={wrong.Shots} />
          <div class="votes"><label for="votes">Votes</label><select id="votes" bind:value={votes}>{#each kVotes as [value, text] (value)}<option {value}>{text}</option>{/each}</select></div>
        </div>
        {#if known.data}<SettingFields bind:settings has_lm_eval={known.data.has_lm_eval ?? false} template_warning={estimate?.template_warning ?? ''} {refused} />{/if}
        <Field label="Name (optional)" bind:value={name} hint="Only you and the operators see it." problem={wrong.Name} autocomplete="off" spellcheck="false" maxlength={100} />
        <div>
          <label class="option"><input type="checkbox" bind:checked={is_private} aria-describedby="private-hint" /> Private run</label>
          <p id="private-hint" class="second small-text">Only you and the operators see the run, and it is not on the leaderboard. The machines that compute it still see the model and the prompts.</p>
        </div>
      </div>
      <WhoAsks />
      {#if form.says !== ''}<p role="alert">{form.says} {#if form.problem?.status === 401}<a href={sign_in_path(location.pathname + location.search)}>Sign in</a>{/if}</p>{/if}
      <p class="row">
        <button class="primary" disabled={form.is_busy}>Run</button>
        {#if all_wrong !== ''}<span class="small-text">{all_wrong}</span>
        {:else if estimate?.template_warning && settings.chat === '' && !estimate.same}<span class="small-text">The chat template is not applied.</span>
        {:else if estimate?.same}<span class="second">{same_run_sentence(estimate.same, local(estimate.same.accepted_at_ms).slice(0, 10))} <a href={run_path(estimate.same.job, estimate.same.run)}>View run</a></span>{/if}
      </p>
    </div>
    <div class="stack">
      <section class="card stack tight" aria-live="polite">
        <h2>Estimate</h2>
        {#if estimate?.has_paused_coordinator}<p><Shape of="paused" /> The coordinator is paused, so no job can start until it is resumed.</p>{/if}
        {#if estimate_problem !== ''}<p>{estimate_problem}</p>
        {:else if estimate?.items === null && tasks.length > 0 && all_wrong === ''}<p class="second">lm-eval builds these tasks when the job starts, so their size is not known yet.</p>
        {:else if !estimate || estimate.items === null}<p class="second">Choose a model and at least one task to see an estimate.</p>
        {:else}
          {#if seconds}
            <p class="big">about {span(seconds.low)}{is_shared ? ` to ${span(seconds.high)}` : ''}</p>
            <p class="second">This is based on the model’s fastest run in this pool. Longer prompts take more time.{is_shared ? ' The longer time allows for the jobs that are running now.' : ''}</p>
          {:else if estimate.machines > 0 && !estimate.has_paused_coordinator}<p class="second">A time estimate is available after this model’s first run on tasks of the same kind.</p>{/if}
          <p>{counted(estimate.items, 'item')}{estimate.requests === null ? '' : `, ${counted(estimate.requests, 'request')}`}</p>
          {#if estimate.machines === 0}<p class="row"><Shape of="waiting" />{estimate.paused ? 'Every machine is paused' : 'No machines are online'}, so the job will wait.</p>
          {:else}<p class="second">on {counted(estimate.machines, 'machine')}, {estimate.idle} idle{estimate.paused ? `; ${estimate.paused} more paused` : ''}</p>{/if}
          {#if estimate.quorum_wait_s}<p>The job first waits {span(estimate.quorum_wait_s)} for another machine to check its answers.</p>{/if}
          {#if estimate.fits === false}<p class="row"><Shape of="waiting" />No online machine has enough memory for this model.</p>{/if}
        {/if}
      </section>
      {#if estimate}
        <section class="card stack tight">
          <h2>Equivalent command</h2>
          <Command command={estimate.command} />
        </section>
      {/if}
    </div>
  </form>
{/if}

<style>
  .grid { display: grid; grid-template-columns: minmax(0, 3fr) minmax(0, 2fr); gap: 1rem; align-items: start }
  .numbers { display: grid; grid-template-columns: repeat(auto-fit, minmax(min(100%, 9rem), 1fr)); gap: 1rem }
  .votes { display: flex; flex-direction: column; gap: 0.25rem }
  .big { font-size: var(--size-24); font-weight: 600 }
  .line { max-width: 36rem }
  @media (max-width: 1023px) { .grid { grid-template-columns: minmax(0, 1fr) } }
</style>
