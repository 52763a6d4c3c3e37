// What pages do when something is done to them: keys, focus, Back, dialogs, forms, a server that goes away.
import assert from 'node:assert/strict';
import fs from 'node:fs';
import type { Page } from 'playwright-core';
import type { Schemas } from '../src/lib/api.ts';
import type { ReportData } from '../src/report/data.ts';
import { at, base, finish, focused, run, shown, start_server, stop_server, test, until } from './acting.ts';
import './acts_of_the_pool.ts';
import { axe, broken_words, settled, visible_answers } from './browser.ts';
import { hex, kDropped, kHostile, kOfPlugin, kOwnFile, kWithGroups } from './fixtures.ts';
import { experiment_id } from './fixtures_experiments.ts';
import { kChatItem } from './fixtures_items.ts';
import { pool } from './stand_in.ts';

const run_word = (i: number) => run(i).slice('/jobs/'.length).replace('/', '.');
// Of a job that runs.
const settled_items = async (page: Page) => Number(/^([\d,]+) of/.exec((await page.locator('.big').textContent()) ?? '')?.[1]);
const banner = async (page: Page) => (await page.getByRole('banner').textContent())!;

await test('a route change takes the focus to the heading, and says the title', '', async (page) => {
  await shown(page, '/');
  await page.getByRole('link', { name: 'Jobs', exact: true }).click();
  await until('the focus is on Jobs', async () => (await focused(page)) === 'H1 Jobs');
  assert.match(await page.title(), /Jobs · muster$/);
  await until('it is announced', async () => /Jobs/.test((await page.locator('body > #app > [aria-live]').textContent()) ?? ''));
});
await test('a heading that comes from the server has the focus, too', '', async (page) => {
  await shown(page, '/jobs');
  await page.locator('main [data-row]').nth(5).click();
  await until('the focus is on the job’s heading', async () => /^H1 .*pythia-14m/.test(await focused(page)));
});
await test('Back restores filter and scroll', '', async (page) => {
  await shown(page, '/jobs?state=done');
  await page.evaluate(() => scrollTo(0, 700));
  await page.locator('main [data-row]').nth(12).click();
  await until('the job is there', async () => (await at(page)).startsWith('/jobs/'));
  await until('the job is shown from its top', async () => (await page.evaluate(() => scrollY)) === 0);
  await settled(page);
  await page.goBack();
  await until('the list is back at its place', async () => (await at(page)) === '/jobs?state=done' && (await page.evaluate(() => scrollY)) > 600);
});
await test('another page of a list is read from its top; Back and a reload return to where one was', '', async (page) => {
  const scrolled = () => page.evaluate(() => scrollY);
  await shown(page, '/jobs');
  await page.getByRole('link', { name: 'Next', exact: true }).click();
  await until('the second page is there, from its top', async () => (await at(page)).startsWith('/jobs?cursor=') && (await scrolled()) < 400);
  await settled(page);
  await page.goBack();
  await until('the first page is where it was left', async () => (await at(page)) === '/jobs' && (await scrolled()) > 1000);
  await settled(page);
  const before = await scrolled();
  await page.reload();
  await until('it is there again', async () => Math.abs((await scrolled()) - before) < 5);
});
await test('a page that is left asks for nothing anew', '', async (page) => {
  await shown(page, '/jobs?state=done');
  const asked: string[] = [];
  page.on('request', (request) => void asked.push(request.url()));
  await page.getByRole('banner').getByRole('link', { name: 'Leaderboard', exact: true }).click();
  await page.getByRole('heading', { name: 'Leaderboard' }).waitFor();
  // That of its filter may be read once more, when the stream begins.
  assert.deepEqual(asked.filter((url) => url.includes('/api/v1/jobs') && !url.includes('state=done')), []);
});
await test('“More” of a definition leads to its place', '', async (page) => {
  await shown(page, '/leaderboard');
  await page.locator('main th button[popovertarget]').first().click();
  await page.getByRole('link', { name: 'More', exact: true }).click();
  await until('the page is there', async () => (await at(page)) === '/docs/scores');
  await until('the rank’s definition is seen', () => page.evaluate(() => {
    const top = document.getElementById('rank')?.getBoundingClientRect().top ?? -1;
    return scrollY > 0 && top >= 0 && top < innerHeight;
  }));
});
await test('the keyboard: g l, /, j, Enter, ]', '', async (page) => {
  await shown(page, '/');
  await page.keyboard.press('g');
  await page.keyboard.press('l');
  await until('the leaderboard is there', async () => (await at(page)) === '/leaderboard');
  await page.goto(base + `${run(5)}/items/tinyMMLU/2`);
  await settled(page);
  await page.keyboard.press(']');
  await until('the next item is there', async () => (await at(page)).endsWith('/3'));
  await page.goto(base + '/jobs');
  await settled(page);
  await page.keyboard.press('j');
  await page.keyboard.press('j');
  const second = await focused(page);
  await page.keyboard.press('Enter');
  await until('the second job is there', async () => (await page.title()).includes(second.replace('A ', '')));
  await page.goto(base + '/jobs');
  await settled(page);
  await page.keyboard.press('/');
  assert.match(await focused(page), /^INPUT/);
  await page.keyboard.type('smol');
  await until('the search is in the URL', async () => (await at(page)) === '/jobs?q=smol');
});
await test('a run of a pool opens on its answers', 'user=lender', async (page) => {
  for (const url of [run(5), `${run(kWithGroups)}?task=gsm8k`]) {
    await shown(page, url);
    const seen = [await visible_answers(page, 1280, 800), await visible_answers(page, 390, 844)] as const;
    assert.ok(seen[0] >= 8 && seen[1] >= 2, `${url}: ${seen.join()}`);
  }
});
await test('the item map goes by arrow keys', '', async (page) => {
  await shown(page, `${run(5)}?tab=map`);
  await page.getByRole('button', { name: /Map of 100 items/ }).focus();
  await page.keyboard.press('ArrowRight');
  await page.keyboard.press('ArrowRight');
  await page.keyboard.press('Enter');
  await until('item 2 is there', async () => (await at(page)).endsWith('/items/tinyMMLU/2'));
});
await test('a provisional score has no count of correct items beside that of the checked ones', '', async (page) => {
  await page.route(/\/api\/v1\/jobs\/\w+\/runs\/\d+\?/, async (route) => {
    const running = (await (await route.fetch()).json()) as Schemas['JobDetail'];
    const done = (await (await page.request.get(`${base}/api/v1${run(5).replace(/\d+$/, 'runs/$&')}`)).json()) as Schemas['JobDetail'];
    const scores = done.task_details[0]!.scores.map((score) => ({ ...score, provisional: true, rank: null }));
    await route.fulfill({ json: { ...running, unchecked: { answered_tasks: 1, groups: [], scores } } });
  });
  await shown(page, run(1));
  const summary = (await page.getByRole('region', { name: 'Score' }).textContent())!;
  assert.match(summary, /from the first answers to 100 items/);
  assert.doesNotMatch(summary, / right/);
  assert.match((await page.getByRole('region', { name: 'Status' }).textContent())!, /counts as pending/);
});
await test('a failed run of 2,500 tasks shows its scores in parts, and the incomplete ones apart', '', async (page) => {
  await page.route(/\/api\/v1\/jobs\/\w+\/runs\/\d+\?/, async (route) => {
    const done = (await (await route.fetch()).json()) as Schemas['JobDetail'], first = done.task_details[0]!;
    const others = Array.from({ length: 2499 }, (_, i) => `subject_${i}`), tasks = [first.task, ...others];
    const metrics = [{ metric: 'acc', filter: 'none', value: 0.5, range: { low: 0.49, high: 0.51 } }];
    const partial: Schemas['PartialResult'] = {
      scored_tasks: tasks.length, groups: [], scores: others.map((task) => ({ ...first.scores[0]!, task, rank: null })),
      incomplete: [{ task: first.task, items: 100, failed_items: 2, cause: 'out of memory', provisional: false, metrics }],
    };
    await route.fulfill({ json: { ...done, state: 'failed', tasks, partial, task_details: tasks.map((task) => ({ ...first, task, scores: [] })) } });
  });
  await shown(page, `${run(5)}?tab=scores`);
  const status = page.getByRole('region', { name: 'Status' });
  assert.match((await status.textContent())!, /2 of 100 items failed.*between 49\.0% and 51\.0%.*out of memory/s);
  assert.equal(await page.locator('td.task').count(), 200);
  await page.getByRole('searchbox', { name: 'Search scores by task' }).fill('subject_2498');
  await until('one task is left', async () => (await page.locator('td.task').count()) === 1);
});
await test('a dialog: the safe button first, Esc, focus back', 'user=lender', async (page) => {
  await shown(page, run(0));
  await page.getByRole('button', { name: 'Cancel', exact: true }).click();
  assert.equal(await focused(page), 'BUTTON Keep running');
  await page.keyboard.press('Escape');
  assert.equal(await focused(page), 'BUTTON Cancel');
  await page.getByRole('button', { name: 'Cancel', exact: true }).click();
  const sent = page.waitForRequest((request) => request.method() === 'POST');
  await page.getByRole('button', { name: 'Cancel job' }).click();
  assert.ok((await sent).url().endsWith(`/runs/${run(0).split('/').at(-1)}/cancel`));
  await page.waitForSelector('text=Cancelled');
});
await test('removing a machine wants its id', 'user=lender', async (page) => {
  await shown(page, '/machines/mine');
  await page.getByRole('button', { name: 'Remove', exact: true }).first().click();
  const act = page.getByRole('button', { name: 'Remove machine' }).first();
  assert.equal(await act.isDisabled(), true);
  await page.locator('dialog[open] input').fill((await page.locator('dialog[open] h2').textContent())!.split(' ')[1]!.replace('?', ''));
  assert.equal(await act.isDisabled(), false);
});
await test('a form keeps what was typed, marks the field, takes the focus there', '', async (page) => {
  await shown(page, '/register');
  await page.getByLabel('Name', { exact: true }).fill('new');
  await page.getByLabel('Email').fill('nobody');
  await page.getByLabel('Password', { exact: true }).fill('twelve and more');
  await page.keyboard.press('Enter');
  await until('the address is marked', async () => (await page.getByLabel('Email').getAttribute('aria-invalid')) === 'true');
  assert.equal(await page.evaluate(() => (document.activeElement as HTMLInputElement).name), 'email');
  assert.equal(await page.getByLabel('Name', { exact: true }).inputValue(), 'new');
});
await test('signing in goes back to where one was', '', async (page) => {
  const url = '/submit?model=EleutherAI/pythia-14m&shots=0&votes=3';
  await shown(page, url);
  await page.getByRole('main').getByRole('link', { name: 'Sign in' }).click();
  await page.getByLabel('Name or email').fill('ada');
  await page.getByLabel('Password', { exact: true }).fill('something long');
  await page.keyboard.press('Enter');
  await until('the form is back', async () => (await at(page)) === url);
  assert.equal(await page.getByLabel('Votes').inputValue(), '3');
});
await test('a copied command says so', '', async (page) => {
  await shown(page, `${run(5)}?tab=details`);
  await page.getByRole('button', { name: 'Copy the command' }).click();
  await page.waitForSelector('text=Copied');
  assert.match(await page.evaluate(() => navigator.clipboard.readText()), /^muster run --llm_name EleutherAI\/pythia-14m /);
});
await test('the link to the leaderboard that is copied is that of the view', '', async (page) => {
  await shown(page, '/leaderboard');
  await page.getByLabel('Filter runs').selectOption('all');
  await until('the view is in the URL', async () => (await at(page)) === '/leaderboard?show=all');
  await page.getByRole('button', { name: 'Copy link' }).click();
  await page.getByText('Copied', { exact: true }).waitFor();
  assert.equal(await page.evaluate(() => navigator.clipboard.readText()), page.url());
});
await test('what a machine needs before it can join is offered, with its checksum', 'user=lender&owned=none', async (page) => {
  await shown(page, '/join');
  await page.getByRole('button', { name: 'Copy the checksum of muster-linux-x86_64.tar.gz' }).click();
  await page.getByText('Copied', { exact: true }).waitFor();
  assert.match(await page.evaluate(() => navigator.clipboard.readText()), /^[0-9a-f]{64}$/);
  await page.getByRole('button', { name: 'Create join command' }).click();
  await page.getByLabel('Memory (GB)').fill('lots');
  await page.getByText('Correct the limit above').waitFor();
  await page.getByLabel('Memory (GB)').fill('8');
  await page.getByRole('checkbox', { name: /after reboots/ }).check();
  await page.locator('main code', { hasText: /join\.sh \| MUSTER_TOKEN=.* --service --ip .* --device cpu --memory 8GB$/ }).waitFor();
  await page.getByRole('radio', { name: /^Docker/ }).check();
  await page.locator('main code', { hasText: 'docker load -i muster-worker-image.tar.gz' }).waitFor();
});
await test('/join preselects the binary when the image is not offered', 'user=lender&owned=none', async (page) => {
  await page.route('**/api/v1/downloads', (route) => route.fulfill({ json: { items: [{ name: 'muster-linux-x86_64.tar.gz', bytes: 1, sha256: null }] } }));
  await shown(page, '/join');
  await page.getByRole('button', { name: 'Create join command' }).click();
  await page.locator('main code', { hasText: '/join.sh |' }).waitFor();
  assert.equal(await page.getByRole('radio', { name: /^Linux binary/ }).isChecked(), true);
  assert.equal(await page.locator('main code', { hasText: 'docker run' }).count(), 0);
});
await test('a wrong answer and the correct choice differ by symbol and colour', '', async (page) => {
  await shown(page, `${run(5)}?only=wrong`);
  await page.locator('#list [data-row]').first().click();
  const symbol = (text: string) => page.getByRole('cell', { name: text, exact: true }).locator('path').evaluate((path) => [path.getAttribute('d'), getComputedStyle(path).stroke]);
  const wrong = await symbol('Chosen, wrong'), correct = await symbol('Right answer');
  assert.notEqual(wrong[0], correct[0]);
  assert.notEqual(wrong[1], correct[1]);
});
await test('a job of a sweep links to its series, which has a task selector and a table', '', async (page) => {
  await shown(page, `${run(8)}?tab=scores`);
  assert.match((await page.locator('main h1').textContent())!, /@step3000/);
  await page.getByRole('link', { name: 'See the scores over training' }).click();
  const card = page.getByRole('region', { name: 'Scores over training' });
  await card.getByText('Show as a table').click();
  assert.deepEqual(await card.getByRole('table').getByRole('link').allTextContents(), ['1,000', '2,000', '3,000', '4,000']);
  assert.match((await card.locator('tr.chosen').textContent())!, /step3000/);
  await card.getByLabel('Task').selectOption({ label: 'wikitext' });
  await card.getByRole('img', { name: /^wikitext goes from .* at step 0 to 40 at step 143,000/ }).waitFor();
  assert.match(await at(page), new RegExp(`sweep=${hex(3, 16)}`));
});
await test('a leaderboard without a full run opens with the partial runs', '', async (page) => {
  await page.route((url) => url.pathname === '/api/v1/leaderboard' && !url.searchParams.has('show'), async (route) => {
    await route.fulfill({ json: { ...await (await route.fetch()).json() as object, items: [] } });
  });
  await shown(page, '/leaderboard');
  await until('partial runs are included', async () => (await at(page)) === '/leaderboard?show=all');
  await page.locator('main [data-row]').first().waitFor();
});
await test('at 390 px, names stay whole and choices use the full width', '', async (page) => {
  await page.setViewportSize({ width: 390, height: 844 });
  for (const url of [run(5), '/models/HuggingFaceTB/SmolLM2-135M-Instruct', `${run(5)}/items/tinyHellaswag/2`]) {
    await shown(page, url);
    assert.deepEqual(await broken_words(page), [], url);
  }
  const choice = await page.getByRole('region', { name: 'Choices' }).locator('td.text').first().boundingBox();
  assert.ok(choice!.width > 270, `a choice is ${choice!.width} px wide`);
});
await test('over plain HTTP, where pages get no clipboard, an id is copied, too', '', async (page) => {
  await shown(page, `${run(5)}?tab=details`);
  await page.evaluate(() => void Object.defineProperty(navigator, 'clipboard', { value: undefined, configurable: true }));
  await page.getByRole('button', { name: 'Copy the job ID' }).click();
  await page.getByText('Copied', { exact: true }).waitFor();
  const copied = await page.evaluate(() => {
    delete (navigator as { clipboard?: unknown }).clipboard;
    return navigator.clipboard.readText();
  });
  assert.equal(copied, run(5).split('/')[2]);
});
await test('the theme is kept, and there before the first paint', '', async (page) => {
  await shown(page, '/');
  await page.getByLabel('Theme').selectOption('dark');
  await page.reload();
  assert.equal(await page.evaluate(() => document.documentElement.dataset['theme']), 'dark');
  assert.equal(await page.evaluate(() => getComputedStyle(document.body).backgroundColor), 'rgb(15, 19, 24)');
});
await test('user text is text', 'user=operator', async (page) => {
  await shown(page, '/machines');
  await shown(page, `${run(5)}/items/tinyMMLU/3`);
  assert.match((await page.locator('main pre').last().textContent())!, /<script>alert\("x"\)<\/script>/);
  assert.equal(await page.locator('main script, main b').count(), 0);
});
await test('a job that failed leads to where it did, and is asked for again as it was', '', async (page) => {
  await shown(page, `${run(4)}?tab=details`);
  assert.match((await page.getByRole('link', { name: 'Run again' }).getAttribute('href'))!, /%40[0-9a-f]{40}&tasks=tinyMMLU&votes=2$/);
  await page.locator('summary', { hasText: 'Event log' }).click();
  await page.locator('details').getByRole('link', { name: 'tinyMMLU item 14', exact: true }).waitFor();
  await page.locator('.standing').getByRole('link', { name: 'tinyMMLU item 14', exact: true }).click();
  await page.getByText('This item is not settled yet.').waitFor();
});
await test('a number of the legend leads to the list of those', '', async (page) => {
  await shown(page, `${run(5)}?tab=map`);
  const link = page.getByRole('link', { name: /^wrong \d/ });
  await link.click();
  await page.locator('#list [aria-current]', { hasText: 'Wrong' }).waitFor();
  await page.goBack();
  await link.waitFor();
});
await test('what has settled since a filtered list was read waits until it is asked for', '', async (page) => {
  await shown(page, `${run(1)}?only=right`);
  await page.locator('#list').getByRole('button', { name: /^\d+ new$/ }).waitFor();
});
await test('items that another filter lets through are not new while their list is on its way', '', async (page) => {
  let let_go = () => {};
  const held = new Promise<void>((resolve) => (let_go = resolve));
  // All but one are settled: the list of open ones is shorter than that of right ones.
  await page.route('**/items/tinyMMLU?*', async (route) => {
    if (!route.request().url().includes('only=open')) return held.then(() => route.continue());
    const response = await route.fetch();
    await route.fulfill({ response, json: { ...((await response.json()) as object), matching: 1 } });
  });
  await shown(page, `${run(1)}?only=open`);
  await page.locator('#list').getByText('1 in total').waitFor();
  await page.getByRole('navigation', { name: 'Filter items' }).getByRole('link', { name: /^Right\s*\d/ }).click();
  await until('it is gone to', async () => (await at(page)) === `${run(1)}?only=right`);
  assert.equal(await page.locator('#list').getByRole('button', { name: / new$/ }).count(), 0);
  let_go();
  await page.locator('#list').getByRole('button', { name: /^\d+ new$/ }).waitFor();
});
await test('a choice that is a letter says what it stands for', '', async (page) => {
  await shown(page, `${run(5)}/items/tinyMMLU/14`);
  await page.getByRole('cell', { name: 'West', exact: true }).waitFor();
});
await test('on how many items of a task a vote disagreed leads to just so many', '', async (page) => {
  await shown(page, run(5));
  await page.getByRole('link', { name: /^\d+ disputed$/ }).click();
  const link = page.getByRole('link', { name: /^\d+ items? of tinyHellaswag$/ });
  const said = Number.parseInt((await link.textContent())!, 10);
  await link.click();
  await until('those are listed', async () => (await page.locator('#list tbody tr').count()) === said);
});
await test('of a run that many machines answered all can be looked at', '', async (page) => {
  await page.route('**/machines?*', (route) => route.continue({ url: route.request().url().replace('limit=100', 'limit=10') }));
  await shown(page, `${run(5)}?tab=details`);
  await page.locator('summary', { hasText: 'Machines' }).click();
  const rows = page.locator('#machines tbody tr');
  await until('ten are there', async () => (await rows.count()) === 10);
  await page.locator('#machines').getByRole('button', { name: 'Next' }).click();
  await until('the other five are there', async () => (await rows.count()) === 5);
  await until('the list has the focus, since there is no next', async () => (await focused(page)).startsWith('TABLE'));
  await page.locator('#machines').getByRole('button', { name: 'First' }).click();
  await until('the first are back', async () => (await rows.count()) === 10);
  assert.match(await focused(page), /^TABLE/);
});
await test('an empty list says nothing of another one that is on its way', 'jobs=none', async (page) => {
  await shown(page, '/jobs?state=failed');
  await page.getByText('No jobs have failed.').waitFor();
  let let_go = () => {};
  const held = new Promise<void>((resolve) => (let_go = resolve));
  await page.route('**/api/v1/jobs?*', async (route) => {
    await held;
    await route.continue();
  });
  await page.getByRole('navigation', { name: 'Filter jobs' }).getByRole('link', { name: /^Waiting/ }).click();
  await until('it is gone to', async () => (await at(page)) === '/jobs?state=waiting');
  assert.equal(await page.getByText('No jobs are waiting.').count(), 0);
  let_go();
  await page.getByText('No jobs are waiting.').waitFor();
});
await test('filters have no numbers of what is not searched for', '', async (page) => {
  await shown(page, '/jobs?q=smol');
  assert.doesNotMatch((await page.getByRole('navigation', { name: 'Filter jobs' }).textContent())!, /\d/);
  await shown(page, `${run(5)}?q=house`);
  assert.doesNotMatch((await page.getByRole('navigation', { name: 'Filter items' }).textContent())!, /\d/);
});
await test('a running job moves: its number, its map, its title', '', async (page) => {
  await shown(page, run(1));
  const label = () => page.getByRole('button', { name: /^Map of/ }).getAttribute('aria-label');
  const first = await settled_items(page), map = await label(), title = await page.title();
  await until('four more are settled', async () => (await settled_items(page)) >= first + 4);
  assert.notEqual(await label(), map);
  assert.notEqual(await page.title(), title);
});
await test('what is open of a running job is not read again with each item', '', async (page) => {
  let asked = 0;
  page.on('request', (request) => (asked += request.url().includes('/reasons?') ? 1 : 0));
  await shown(page, `${run(1)}?tab=details`);
  await page.locator('summary', { hasText: 'Event log' }).click();
  const first = await settled_items(page);
  await until('four more are settled', async () => (await settled_items(page)) >= first + 4);
  assert.ok(asked === 1 || asked === 2, `asked ${asked} times`);
});
await test('a machine that comes back is in the list by itself', 'machines=12', async (page) => {
  const id = hex(7, 16);  // The one of which the stand-in tells.
  let asked = 0;
  // The list is read once more when the stream begins.
  await page.route('**/api/v1/machines?*', async (route) => {
    const response = await route.fetch(), list = (await response.json()) as { items: { machine: string }[] };
    if (++asked <= 2) list.items = list.items.filter((one) => one.machine !== id);
    await route.fulfill({ response, json: list });
  });
  await shown(page, '/machines');
  assert.equal(await page.locator(`main a[href="/machines/${id}"]`).count(), 0);
  await page.locator(`main a[href="/machines/${id}"]`).waitFor();
});
await test('the list of items follows the map, and keeps the focus; when the run is over it is read once more', 'user=operator', async (page) => {
  let asked = 0;
  // The stand-in’s list stays as it is: here an item of it settles.
  await page.route('**/items/tinyMMLU?*', async (route) => {
    const response = await route.fetch(), list = (await response.json()) as { items: object[] };
    if (++asked > 2) Object.assign(list.items[33]!, { settled: true, right: true });
    await route.fulfill({ response, json: list });
  });
  await shown(page, run(1));
  const row = page.locator('main tbody tr').filter({ has: page.getByRole('link', { name: '33', exact: true }) });
  await row.getByText('pending', { exact: true }).waitFor();
  await row.getByRole('link').focus();
  await row.getByText('pending', { exact: true }).waitFor({ state: 'detached', timeout: 15_000 });
  assert.equal(await focused(page), 'A 33');
  const before = asked;
  await page.getByRole('button', { name: 'Cancel', exact: true }).click();
  await page.getByRole('button', { name: 'Cancel job' }).click();
  await until('the list is read again', async () => asked > before, 3000);
});
await test('a tab goes on where it was before it was hidden, though it has heard of nothing', '', async (page) => {
  const asked: string[] = [];
  page.on('request', (request) => asked.push(request.url()));
  const hide = (is_hidden: boolean) => page.evaluate((is_hidden) => {
    Object.defineProperty(document, 'hidden', { value: is_hidden, configurable: true });
    document.dispatchEvent(new Event('visibilitychange'));
  }, is_hidden);
  const count = (what: string) => asked.filter((url) => url.includes(what)).length;
  await shown(page, '/leaderboard');
  await until('the board is asked for once more, since the stream has begun', async () => count('/leaderboard?') === 2);
  await hide(true);
  await hide(false);
  await until('the stream goes on behind the last event', async () => count('/events?topics=board&after=b0.100') === 1);
  assert.equal(count('/leaderboard?'), 2);
});
await test('the chart of items a second goes on', '', async (page) => {
  await shown(page, '/');
  const line = () => page.locator('figure path.line').getAttribute('d');
  const before = await line();
  await until('it has another value', async () => (await line()) !== before);
});
await test('whoever only lent machines is made a researcher', 'user=operator', async (page) => {
  await shown(page, '/operator/users');
  await page.getByRole('row', { name: /x{96}/ }).getByRole('button', { name: 'Make researcher' }).click();
  const sent = page.waitForRequest((request) => request.method() === 'PATCH');
  await page.locator('dialog[open]').getByRole('button', { name: 'Make researcher' }).click();
  assert.deepEqual((await sent).postDataJSON(), { role: 'researcher' });
});
await test('how many jobs somebody has leads to just so many', 'user=operator', async (page) => {
  await shown(page, '/operator/users');
  await page.getByRole('row', { name: /Grace/ }).getByRole('link', { name: '12', exact: true }).click();
  await page.getByText('Showing jobs submitted by Grace').waitFor();
  assert.equal(await at(page), '/operator/jobs?owner=Grace');
});
await test('an operator is led to a waiting registration, and sees host names and the queue', 'user=operator&queued=yes', async (page) => {
  await shown(page, '/operator');
  await page.getByText('lab-pc-1', { exact: true }).waitFor();
  await page.getByRole('link', { name: '1 registration awaits your confirmation' }).click();
  await page.getByRole('button', { name: 'Confirm account' }).waitFor();
  assert.equal(await page.getByRole('region', { name: 'Users' }).locator('tbody tr').count(), 1);
  await shown(page, run(3));
  await page.getByText('Number 2 in the queue').waitFor();
  await page.getByText('1 other running job').waitFor();
});
await test('a machine that left is found, and a token that is spent can be revoked', 'user=operator', async (page) => {
  await shown(page, '/operator/machines?q=zzzz');
  await page.getByRole('link', { name: 'Search removed machines' }).click();
  await page.waitForURL(/state=removed/);
  await page.getByText('No machines match these filters.').waitFor();
  await shown(page, '/operator/tokens');
  await page.getByRole('link', { name: 'All', exact: true }).click();
  await page.getByRole('button', { name: 'Revoke muster_x7k2' }).click();
  await page.getByText('It has been used 1 time.').waitFor();
});
await test('who was signed out elsewhere is asked to sign in, and comes back', 'user=lender', async (page) => {
  await shown(page, '/account/tokens');
  await page.context().clearCookies();
  await page.getByRole('button', { name: 'Revoke ci' }).click();
  await page.getByRole('main').getByRole('link', { name: 'Sign in', exact: true }).click();
  await until('it knows the way back', async () => (await at(page)) === '/sign-in?back=%2Faccount%2Ftokens');
}, true);
await test('a new password signs this browser out, too', 'user=lender', async (page) => {
  await shown(page, '/reset?token=abcdefghijklmnop1234');
  await page.getByRole('banner').getByRole('link', { name: 'Account', exact: true }).waitFor();
  await page.getByLabel('New password').fill('twelve and more');
  await page.keyboard.press('Enter');
  await page.getByRole('banner').getByRole('link', { name: 'Sign in', exact: true }).waitFor();
});
await test('what needs an operator is the first line of his page', 'user=operator', async (page) => {
  await shown(page, '/operator/users');
  await page.getByRole('link', { name: 'storage has 1 of 2 copies' }).click();
  await page.getByRole('heading', { name: 'Versions' }).waitFor();
});
await test('two machines that helped with one run are two lines', 'user=lender', async (page) => {
  await shown(page, '/machines/mine');
  const lines = page.locator('section').filter({ has: page.getByRole('heading', { name: 'Recent jobs' }) }).locator('li');
  assert.equal(await lines.count(), 6);
  assert.equal(new Set(await lines.allTextContents()).size, 6);
});
await test('a run is searched for when the typing pauses', '', async (page) => {
  await shown(page, '/compare');
  const asked: string[] = [];
  page.on('request', (request) => void asked.push(request.url()));
  await page.getByLabel('Search runs for the baseline').evaluate(async (field: HTMLInputElement) => {
    for (const text of ['s', 'sm', 'smol']) {
      field.value = text;
      field.dispatchEvent(new Event('input', { bubbles: true }));
      await new Promise((resolve) => requestAnimationFrame(resolve));
    }
  });
  await until('it is searched for', async () => asked.some((url) => url.includes('q=smol')));
  assert.equal(asked.some((url) => /q=sm?(&|$)/.test(url)), false);
});
await test('whoever has a run B alone is offered those that share its items', '', async (page) => {
  await shown(page, `/compare?b=${run_word(5)}`);
  await page.getByText('Select the baseline.').waitFor();
  await page.locator(`#run-a option[value="${run_word(7)}"]`).waitFor({ state: 'attached' });
  assert.equal(await page.locator(`#run-a option[value="${run_word(9)}"]`).count(), 0);
});
await test('another B is compared on a task that it has', '', async (page) => {
  await shown(page, `/compare?a=${run_word(5)}&task=tinyHellaswag`);
  await page.locator(`#run-b option[value="${run_word(7)}"]`).waitFor({ state: 'attached' });
  await page.getByLabel('Candidate', { exact: true }).selectOption(run_word(7));
  await page.getByRole('heading', { name: /^tinyMMLU/ }).waitFor();
});
await test('a task of which two runs have no item in common can be left for another', '', async (page) => {
  await shown(page, `/compare?a=${run_word(5)}&b=${run_word(7)}&task=tinyHellaswag`);
  await page.getByText('These runs have no tinyHellaswag items in common').waitFor();
  await page.getByLabel('Task', { exact: true }).selectOption('tinyMMLU');
  await page.getByRole('heading', { name: /^tinyMMLU/ }).waitFor();
});
for (const [url, there] of [['/account', 'Sign out'], ['/machines/mine', 'in the last 30 days'], ['/join', 'Create join command']] as const) {
  await test(`${url}: who is signed in is asked until it is known, and no sooner than the server wants`, 'user=lender', async (page) => {
    const asked_ms: number[] = [];
    await page.route('**/api/v1/session', async (route) => {
      asked_ms.push(Date.now());
      if (asked_ms.length > 1) return route.continue();
      const problem = { type: '/docs/problems/unavailable', title: 'Try later', status: 503, detail: 'the database is away', request: 'r1' };
      await route.fulfill({ status: 503, contentType: 'application/problem+json', headers: { 'Retry-After': '2' }, json: problem });
    });
    await page.goto(base + url);
    await page.getByText('The database is away').waitFor();
    await page.getByRole('main').getByText(there).first().waitFor();
    assert.equal(await page.getByText('The database is away').count(), 0);
    assert.ok(asked_ms[1]! - asked_ms[0]! >= 2000);
  }, true);
}
await test('a machine that joins says what it brings, and is not sent away by the way', 'user=lender&owned=none', async (page) => {
  await page.route('**/me/join-tokens/j1', async (route) => {
    const response = await route.fetch(), token = (await response.json()) as object;
    await route.fulfill({ response, json: { ...token, state: 'used', used: 1, machines: [hex(3, 16)] } });
  });
  await shown(page, '/join');
  await page.getByRole('button', { name: 'Create join command' }).click();
  await page.getByText('has joined. Thank you.').waitFor();
  await page.getByText('4 threads, 8.0 GB').waitFor();
  assert.equal(await page.getByRole('button', { name: 'Revoke' }).count(), 0);
});
await test('before a token is revoked it is said whom that sends away', 'user=lender', async (page) => {
  let revoked = 0;
  page.on('request', (request) => (revoked += request.method() === 'DELETE' ? 1 : 0));
  await shown(page, '/machines/mine');
  await page.getByRole('button', { name: 'Revoke muster_x7k2' }).click();
  await page.getByText('The machine that joined with it will be disconnected').waitFor();
  assert.equal(revoked, 0);
  await page.getByRole('button', { name: 'Revoke token' }).click();
  await until('it is revoked', async () => revoked === 1);
});
await test('a machine that is paused or drained says so at once; how fast mine are is read again while they work', 'user=lender', async (page) => {
  let asked = 0;
  page.on('request', (request) => (asked += request.url().includes('/me/machines') ? 1 : 0));
  await shown(page, '/machines/mine');
  const card = page.locator('li.card').first();
  await card.getByRole('button', { name: 'Pause' }).click();
  await card.getByRole('button', { name: '1 hour' }).click();
  await card.getByText(/Paused until \d{4}-/).waitFor();
  await card.getByRole('button', { name: 'Resume' }).click();
  await card.getByRole('button', { name: 'Pause' }).click();
  await card.getByRole('button', { name: 'Until I resume it' }).click();
  await card.getByText('Paused until it is resumed').waitFor();
  await card.getByRole('button', { name: 'Resume' }).click();
  await card.getByRole('button', { name: 'Pause' }).waitFor();
  await card.getByRole('button', { name: 'Drain', exact: true }).click();
  await card.getByRole('button', { name: 'Drain machine' }).click();
  await card.getByText(', leaving').waitFor();
  // Once for the page, once for its stream.
  await until('they are read again', async () => asked > 2, 15_000);
});
await test('two kinds of mail that are chosen one after the other are both kept', 'user=lender', async (page) => {
  let sent = 0;
  await page.route('**/me/notifications', async (route) => {
    if (route.request().method() === 'PUT') {
      ++sent;
      await new Promise((resolve) => setTimeout(resolve, 300));
    }
    await route.continue();
  });
  await shown(page, '/account/notifications');
  const off = (kind: string) => page.getByRole('group', { name: kind }).getByRole('radio', { name: 'Off' });
  await off('Job finished').check();
  await off('Job failed').check();
  await page.getByText('Saved', { exact: true }).waitFor();
  assert.equal(sent, 2);
  assert.ok((await off('Job finished').isChecked()) && (await off('Job failed').isChecked()));
});
await test('of two choices for one kind of mail the last one holds', 'user=lender', async (page) => {
  const kept: string[] = [];
  let sent = 0;
  await page.route('**/me/notifications', async (route) => {
    if (route.request().method() === 'PUT') {
      if (++sent === 1) await new Promise((resolve) => setTimeout(resolve, 300));  // The first is longer on its way.
      kept.push((route.request().postDataJSON() as { items: { how: string }[] }).items[0]!.how);
    }
    await route.continue();
  });
  await shown(page, '/account/notifications');
  const kind = page.getByRole('group', { name: 'Job finished' });
  await kind.getByRole('radio', { name: 'Daily' }).check();
  await kind.getByRole('radio', { name: 'Off' }).check();
  await page.getByText('Saved', { exact: true }).waitFor();
  assert.deepEqual(kept, ['daily', 'off']);
});
await test('a token that was revoked is waited for no more', 'user=lender&owned=none', async (page) => {
  let asked = 0, let_go = () => {};
  const held = new Promise<void>((resolve) => (let_go = resolve));
  await page.route('**/me/join-tokens/j1', async (route) => {
    if (route.request().method() === 'GET') {
      ++asked;
      await held;
    }
    await route.continue();
  });
  await shown(page, '/join');
  await page.getByRole('button', { name: 'Create join command' }).click();
  await until('it is asked whether a machine has used it', async () => asked > 0);
  await page.getByRole('button', { name: 'Revoke' }).click();
  await page.getByRole('button', { name: 'Create join command' }).waitFor();
  const answered = page.waitForResponse((response) => response.url().endsWith('/me/join-tokens/j1') && response.request().method() === 'GET');
  let_go();
  await answered;
  await settled(page);
  assert.equal(await page.getByText('Waiting for the machine.').count(), 0);
});
await test('what is wrong with a run is said where it is', 'user=lender', async (page) => {
  await shown(page, '/submit?model=EleutherAI/pythia-14m&tasks=tinyMMLU');
  const shots = page.getByLabel('Shots');
  await shots.fill('many');
  await page.getByRole('button', { name: 'Run', exact: true }).click();
  await until('the focus is there', () => shots.evaluate((field) => field === document.activeElement && field.getAttribute('aria-invalid') === 'true'));
  await shots.fill('');
  await until('nothing is wrong', async () => (await shots.getAttribute('aria-invalid')) === null);
});
await test('a run without a task is not sent: the tasks are marked, and have the focus', 'user=lender', async (page) => {
  await shown(page, '/submit?model=EleutherAI/pythia-14m');
  await page.getByRole('button', { name: 'Run', exact: true }).click();
  await page.getByText('Tasks: Select at least one task.', { exact: true }).last().waitFor();
  await until('the focus is there', () => page.getByRole('checkbox').first().evaluate((box) => box === document.activeElement && box.getAttribute('aria-invalid') === 'true'));
});
await test('catalog: a task is found by searching, and a group includes its tasks', 'user=lender', async (page) => {
  const box = (name: string) => page.getByRole('checkbox', { name: new RegExp(`^${name} `) });
  await shown(page, '/submit');
  await box('exams').waitFor();
  assert.equal(await box('exams_botany').count(), 0);
  await page.getByRole('searchbox', { name: 'Search tasks' }).fill('botany');
  await box('exams_botany').check();
  await until('it is in the URL', async () => (await at(page)) === '/submit?tasks=exams_botany');
  await page.getByRole('searchbox', { name: 'Search tasks' }).fill('');
  await box('exams').check();
  await until('the group replaces it', async () => (await at(page)) === '/submit?tasks=exams');
  await page.getByRole('button', { name: 'Show parts of exams', exact: true }).click();
  assert.deepEqual([await box('exams_stem').isChecked(), await box('exams_stem').isDisabled()], [true, true]);
});
await test('catalog: a job that falls back to 0 shots says so', 'user=lender', async (page) => {
  await shown(page, '/submit?model=gpt2&tasks=tinyHellaswag');
  await page.getByRole('button', { name: 'Run', exact: true }).click();
  await page.getByRole('status').filter({ hasText: 'so it runs 0-shot' }).waitFor();
});
await test('catalog: the leaderboard goes from a group to its parts, and to another filter', '', async (page) => {
  await shown(page, '/leaderboard?task=exams');
  await page.getByRole('navigation', { name: 'Group' }).getByRole('link', { name: 'exams_stem', exact: true }).click();
  await page.getByRole('navigation', { name: 'Group' }).getByRole('link', { name: 'exams', exact: true }).waitFor();
  await page.getByRole('combobox', { name: 'Task', exact: true }).selectOption('gsm8k');
  await page.getByRole('combobox', { name: 'Metric and shots' }).selectOption({ index: 0 });
  await page.getByRole('columnheader').filter({ hasText: 'exact_match, flexible-extract' }).waitFor();
  assert.match((await page.getByRole('link', { name: 'CSV', exact: true }).getAttribute('href'))!, /filter=flexible-extract/);
});
await test('kinds: a job shows its groups, and their tasks on request', '', async (page) => {
  await shown(page, `${run(kWithGroups)}?tab=scores`);
  const names = page.getByRole('region', { name: 'All scores' }).locator('td.task');
  await names.filter({ hasText: /^exams_stem/ }).waitFor();
  assert.equal(await names.filter({ hasText: /^exams_botany/ }).count(), 0);
  await page.getByRole('button', { name: /^Show the \d+ tasks of the groups$/ }).click();
  await names.filter({ hasText: /^exams_botany/ }).waitFor();
  await page.getByRole('link', { name: 'Answers', exact: true }).click();
  await page.getByRole('combobox', { name: 'Task', exact: true }).selectOption('lambada_openai');
  await page.getByRole('columnheader', { name: 'Log-likelihood', exact: true }).waitFor();
});
await test('kinds: generated text stays text, beside its filters and its target', '', async (page) => {
  await shown(page, `${run(kWithGroups)}/items/gsm8k/1`);
  const generated = page.getByRole('region', { name: 'Generated text', exact: true });
  await generated.getByText('Every verdict').click();
  await generated.getByRole('cell', { name: 'flexible-extract', exact: true }).waitFor();
  assert.match((await generated.locator('pre').textContent())!, /<script>alert\(1\)<\/script>/);
  assert.match((await page.getByRole('region', { name: 'Target', exact: true }).textContent())!, /#### 27/);
  assert.match((await page.locator('#votes-title').textContent())!, /reused from an earlier job/);
});
await test('grades: a cause leads to its texts, and one control switches every verdict', '', async (page) => {
  await shown(page, `${run(kWithGroups)}?tab=scores`);
  await page.getByRole('note', { name: 'Notes' }).getByText('the model has a chat template').waitFor();
  await page.getByRole('list', { name: 'Misses by cause' }).getByRole('link', { name: /^Wrong answer/ }).click();
  const filters = page.getByRole('navigation', { name: 'Filter items' });
  await filters.locator('[aria-current]', { hasText: 'Wrong answer' }).waitFor();
  await page.locator('#list mark').first().waitFor();
  assert.deepEqual(new Set(await page.locator('td.outcome').allInnerTexts()), new Set(['Wrong']));
  await filters.getByRole('link', { name: /^Wrong\s*\d/ }).click();
  await page.locator('td.outcome', { hasText: 'No answer found' }).first().waitFor();
  const wrong = async () => Number((await filters.locator('[aria-current] .count').textContent())!), by_scorer = await wrong();
  await page.getByLabel('Verdict by').selectOption('lm-eval’s metric');
  await until('more are wrong', async () => (await wrong()) > by_scorer);
  await page.locator('#list tbody tr:has(mark)').first().getByRole('link').click();
  await page.locator('main header').getByText('by lm-eval’s metric').waitFor();
  assert.match((await page.locator('pre mark').textContent())!, /^\d+$/);
});
await test('grades: the leaderboard and a comparison switch between the two metrics, and have the notes', '', async (page) => {
  const choose = (name: string) => page.getByRole('navigation', { name: 'Metric' }).getByRole('link', { name }).click();
  await shown(page, '/leaderboard?task=gsm8k');
  await choose('muster_acc');
  await page.getByRole('columnheader').filter({ hasText: 'muster_acc, number' }).waitFor();
  assert.match((await page.getByRole('link', { name: 'CSV', exact: true }).getAttribute('href'))!, /by=muster/);
  await page.getByRole('button', { name: /^1 note/ }).first().click();
  await page.locator(':popover-open', { hasText: 'the model has a chat template' }).waitFor();
  await shown(page, `/compare?a=${run_word(kWithGroups)}&b=${run_word(kDropped)}&task=gsm8k`);
  await page.getByRole('heading', { name: 'gsm8k muster_acc, number' }).waitFor();
  await page.getByLabel('Verdict by').selectOption('lm-eval’s metric');
  await page.getByRole('heading', { name: 'gsm8k exact_match' }).waitFor();
  // The summary has the warnings of both runs. Without one, each run lists its notes.
  const notes = page.getByRole('note', { name: /^Notes on / });
  await page.getByRole('region', { name: 'Summary' }).waitFor();
  assert.equal(await notes.count(), 0);
  await page.route('**/api/v1/summary?*', (route) => route.fulfill({ json: { models: [], tasks: [], caption: '', warnings: [], verdicts: [] } }));
  await page.reload();
  await notes.nth(1).waitFor();
});
await test('experiments: one list has every run, and two ticks open a comparison with the first as its baseline', 'user=lender&unfinished=running', async (page) => {
  await shown(page, '/viewer/checkpoints?setting=limited');
  const list = page.getByRole('region', { name: 'All experiments' }), name = experiment_id('models').slice(0, 8);
  await list.locator(`a[href$="${run(9)}"]`).waitFor();
  await list.locator('li', { has: page.locator(`a[href$="${run(6)}"]`) }).getByText(/^\s*running/).waitFor();
  assert.equal(await list.locator(`a[href$="${run(5)}"]`).count(), 0);
  const tick = (model: string) => list.getByRole('checkbox', { name: `/${model} of ${name}` }).first().click();
  for (const model of ['pythia-14m', 'pythia-14m', 'SmolLM2-135M', 'pythia-14m']) await tick(model);
  await until('the comparison is open', async () => (await at(page)) === `/viewer/compare?a=${run_word(7)}&b=${run_word(5)}`);
});
await test('experiments: the viewer’s addresses of runs search the list', 'user=lender', async (page) => {
  await shown(page, `/viewer/jobs?q=${run_word(5).slice(0, 16)}&cursor=old`);
  await page.locator('#all li').waitFor();
  assert.deepEqual(await page.locator('#all [data-row]').evaluateAll((links) => links.map((link) => link.getAttribute('href'))), [`/viewer${run(5)}`]);
  await shown(page, '/viewer/jobs?model=gpt2');
  await until('the model is searched for', async () => (await page.getByRole('searchbox').inputValue()) === 'gpt2');
});
await test('experiments: the list reads further pages on request', 'user=lender', async (page) => {
  const { items: [first] } = (await (await page.request.get(`${base}/api/v1/jobs`)).json()) as Schemas['JobPage'];
  await page.route('**/api/v1/jobs?*', (route) => {
    const from = Number(new URL(route.request().url()).searchParams.get('cursor'));
    const items = Array.from({ length: 15 }, (_, i) => ({ ...first, job: hex(5000 + from + i, 16), accepted_at_ms: 1e12 - from - i }));
    return route.fulfill({ json: { items, next: from < 15 ? '15' : null } });
  });
  await shown(page, '/viewer/jobs');
  await until('the first page is there', async () => (await page.locator('#all li').count()) === 20);
  await page.getByRole('button', { name: 'Show older ones' }).click();
  await until('7 experiments and 30 runs are there', async () => (await page.locator('#all li').count()) === 37);
  assert.equal(await page.getByRole('button', { name: 'Show older ones' }).count(), 0);
});
await test('experiments: a lost answer is two clicks from the verdict, in names and percent', 'user=lender', async (page) => {
  await page.route('**/api/v1/compare?*', async (route) => route.fulfill({ json: { ...(await (await route.fetch()).json()) as object, trend: 'unclear' } }));
  await shown(page, `/viewer/experiments/${experiment_id('models')}`);
  await page.getByRole('region', { name: 'Summary' }).getByRole('link', { name: 'SmolLM2-135M' }).first().click();
  const task = page.getByRole('region', { name: 'Compared task' });
  await task.getByText('SmolLM2-135M is worse than pythia-14m: -16.0 points').waitFor();
  assert.match(await task.innerText(), /pythia-14m\s+34\.0%/);
  assert.doesNotMatch(await task.innerText(), /\b[AB]\b|\.\d{4}|p\s[=<]|[0-9a-f]{16}/);
  await task.getByText('Runs and statistics').click();
  assert.match(await task.innerText(), /0\.\d{4}.*job [0-9a-f]{16}.*B − A.*p\s[=<]/s);
  assert.doesNotMatch(await task.innerText(), /chance/);
  await page.getByRole('link', { name: /chosen by SmolLM2-135M, wrong/ }).first().click();
  await page.getByText(/but the right answer is/).waitFor();
});
await test('experiments: a comparison shows a long choice whole', '', async (page) => {
  const choice = 'It condenses on the cold glass and runs down as drops';
  await page.route('**/api/v1/compare?*', async (route) => route.fulfill({ contentType: 'application/json', body: (await (await route.fetch()).text()).replace(/"chosen_text":"[^"\\]*"/g, `"chosen_text":"${choice}"`) }));
  await shown(page, `/compare?a=${run_word(5)}&b=${run_word(7)}`);
  for (const width of [1280, 390]) {
    await page.setViewportSize({ width, height: 800 });
    assert.ok(await page.getByText(choice).first().evaluate((text) => text.scrollWidth <= text.clientWidth && text.scrollHeight <= text.clientHeight + 1), String(width));
  }
});
await test('experiments: without a summary, a comparison has its own trend and sentence', '', async (page) => {
  await page.route('**/api/v1/summary?*', (route) => route.fulfill({ json: { models: [], tasks: [], caption: '', warnings: [], verdicts: [] } }));
  await page.route('**/api/v1/compare?*', async (route) => route.fulfill({ json: { ...(await (await route.fetch()).json()) as object, trend: 'unclear' } }));
  await shown(page, `/compare?a=${run_word(5)}&b=${run_word(7)}`);
  await page.getByText('SmolLM2-135M shows no clear difference from pythia-14m: -16.0 points').waitFor();
  await page.getByText(/B answers/).waitFor({ state: 'hidden' });
  await page.getByText('Runs and statistics').click();
  await page.getByText(/B answers/).waitFor();
});
for (const url of [`/viewer/experiments/${experiment_id('models')}`, `/viewer/experiments/${experiment_id('single')}`, `/viewer/compare?a=${run_word(5)}&b=${run_word(7)}`]) {
  await test(`experiments: groups are rows of the summary at ${url}`, 'user=lender', async (page) => {
    await shown(page, url);
    await page.getByLabel('Group by').selectOption('topic');
    const groups = page.locator('th.group .value');
    await groups.first().waitFor();
    assert.deepEqual(await groups.allTextContents(), ['fraud', kHostile.markup, '(empty)', kHostile.arabic]);
    assert.match(await at(page), /group_by=topic/);
    await page.getByText('never answered').waitFor();
    await page.getByRole('button', { name: 'Show all 6 groups' }).click();
    assert.equal(await groups.count(), 6);
    await page.getByLabel('Group by').selectOption('');
    await groups.first().waitFor({ state: 'detached' });
  });
}
await test('a report has names, groups and the answers that changed, and its statistics on request', '', async (page) => {
  const summary = (await (await page.request.get(`${base}/api/v1/summary?a=${run_word(5)}&b=${run_word(7)}&group_by=topic`)).json()) as Schemas['Summary'];
  const answer = (right: boolean) => ({ right, has_verdict: true, text: { right, marked: { before: right ? 'Paris' : 'Lyon', answer: '', after: '' } } });
  const question = (id: number, has_changed: boolean) => ({ id, question: `<image:${hex(id, 64)}>Capital of France?`, whole: '', choices: [], target: 'Paris', columns: [], has_changed, answers: [answer(true), answer(!has_changed)] });
  const data: ReportData = {
    version: '1', gate: '', summary, scores: [], series: [], warnings: [], left_out: [],
    runs: summary.models.map(({ name, model }, i) => ({ label: name, model, commit: '', dtype: '', job: hex(i, 16), run: 1, state: 'done', settings: {}, notes: [], metrics: [] })),
    comparisons: [{ task: 'tinyMMLU', sentence: 'B answers 16 fewer (p = 0.01).', metric: 'acc', settings_difference: '', by_loglikelihood: false, difference: -0.16, interval: null, counts: null, notes: [] }],
    answers: [{ task: 'tinyMMLU', runs: [0, 1], total: 2, questions: [question(0, false), question(1, true)], groups: [] }], images: {},
  };
  const body = fs.readFileSync(new URL('../dist/report.html', import.meta.url), 'utf8').replace('REPORT_DATA', () => JSON.stringify(data).replaceAll('<', '\\u003c'));
  await page.route('**/report', (route) => route.fulfill({ contentType: 'text/html', body }));
  await page.goto(`${base}/report`);
  await page.getByRole('rowheader', { name: /^fraud/ }).waitFor();
  assert.doesNotMatch(await page.locator('main').innerText(), /\b[AB]\b|\.\d{4}|p = |[0-9a-f]{16}/);
  assert.deepEqual(await axe(page), []);
  await page.getByRole('link', { name: 'tinyMMLU' }).click();
  assert.match((await page.getByRole('group', { name: 'Answer of SmolLM2-135M' }).allInnerTexts()).join('|'), /^[^|]*Wrong\s+Lyon$/);
  await page.getByText('[image]Capital of France?').waitFor();
  await page.getByText('Statistics').click();
  await page.getByText('B answers 16 fewer').waitFor();
});
const has_loaded = (page: Page) => page.locator('main img').first().evaluate((image: HTMLImageElement) => image.naturalWidth > 0);
await test('images: a thumbnail opens its file, below the viewer’s base', 'images=yes&user=lender', async (page) => {
  await shown(page, `/viewer${run(kWithGroups)}?task=gsm8k`);
  await until('the first thumbnail has loaded', () => has_loaded(page));
  assert.doesNotMatch(await page.locator('main').innerText(), /<image:/);
  await page.locator('main img').first().click();
  await page.waitForURL(/\/viewer\/api\/v1\/jobs\/.*\/images\/[0-9a-f]{64}$/);
}, true);
await test('images: a comparison takes them from the run that has them', 'images=yes', async (page) => {
  await shown(page, `/compare?a=${run_word(kDropped)}&b=${run_word(kWithGroups)}&task=gsm8k`);
  await page.getByRole('group', { name: /^Answer of / }).first().scrollIntoViewIfNeeded();
  await page.locator('main summary:has(img)').first().scrollIntoViewIfNeeded();
  await until('the first thumbnail has loaded', () => has_loaded(page));
}, true);
await test('images: one that cannot be loaded becomes a word in its place', 'images=yes', async (page) => {
  await page.route('**/images/*', (route) => route.fulfill({ status: 403 }));
  await shown(page, `${run(kWithGroups)}/items/gsm8k/${kChatItem}`);
  await page.getByText(/^\[image\]A baker fills.*<script>/).waitFor();
}, true);
await test('own work: a comparison has both texts side by side, and stacks them on a phone', '', async (page) => {
  await shown(page, `/compare?a=${run_word(kWithGroups)}&b=${run_word(kDropped)}&task=gsm8k&only=only_a`);
  const a = page.getByRole('group', { name: /^Answer of / }).nth(0), b = page.getByRole('group', { name: /^Answer of / }).nth(1);
  assert.match((await a.textContent())!, /Right.*<script>alert\(1\)<\/script>/s);
  assert.match((await b.textContent())!, /Wrong\s+Whole text/);
  assert.deepEqual([await a.locator('mark').textContent(), await b.locator('mark').textContent()], ['18', '27']);
  assert.equal(await a.getByText('Two trays of nine.').isVisible(), false);
  await a.getByText('Thinking').click();
  await a.getByText('Two trays of nine.').waitFor();
  assert.equal((await a.boundingBox())!.y, (await b.boundingBox())!.y);
  await page.setViewportSize({ width: 390, height: 800 });
  assert.equal((await a.boundingBox())!.x, (await b.boundingBox())!.x);
});
await test('own work: an upload’s score is listed with its label', '', async (page) => {
  await shown(page, `/jobs?q=${run_word(kOwnFile).slice(0, 16)}`);
  assert.match((await page.locator('main li', { has: page.locator(`a[href="${run(kOwnFile)}"]`) }).textContent())!, /\d\.\d%\s+uploaded, not ranked/);
  await shown(page, '/models/EleutherAI/pythia-14m');
  assert.match((await page.getByRole('region', { name: 'Scores that are not ranked' }).textContent())!, /\d\.\d%\s+uploaded, not ranked/);
});
await test('own work: the form finds lm-eval’s tasks and corrects their spelling', 'user=lender', async (page) => {
  await shown(page, '/submit');
  await page.getByRole('searchbox', { name: 'Search tasks' }).fill('IFEval');
  await page.getByRole('checkbox', { name: /^ifeval / }).check();
  await page.getByLabel('Other lm-eval tasks').fill('MMLU-Pro');
  await page.getByRole('button', { name: 'Use mmlu_pro' }).click();
  await until('both are in the URL', async () => (await at(page)) === '/submit?tasks=ifeval,mmlu_pro');
});
await test('own work: the form finds any task of lm-eval, and keeps it listed once it is chosen', 'user=lender', async (page) => {
  await shown(page, '/submit');
  await page.getByRole('searchbox', { name: 'Search tasks' }).fill('XWinograd');
  await page.getByRole('checkbox', { name: /^xwinograd_fr / }).check();
  await page.getByRole('searchbox', { name: 'Search tasks' }).fill('no such task');
  await page.getByText('Try a shorter word.').waitFor();
  await page.getByRole('searchbox', { name: 'Search tasks' }).fill('');
  assert.equal(await page.getByRole('checkbox', { name: /^xwinograd_fr / }).isChecked(), true);
  await until('it is in the URL', async () => (await at(page)) === '/submit?tasks=xwinograd_fr');
});
await test('own work: a job leads to the answers that changed', '', async (page) => {
  await shown(page, run(kWithGroups));
  await page.getByRole('navigation', { name: 'Answers that changed' }).getByRole('link').first().click();
  await until('the comparison is open', async () => /^\/compare\?a=.*&only=changed/.test(await at(page)));
});
await test('own work: a lender of the binary can lend GPUs', 'user=lender', async (page) => {
  await shown(page, '/join');
  await page.getByRole('radio', { name: /^Linux binary/ }).check();
  await page.getByRole('button', { name: 'Create join command' }).click();
  await page.getByText('--device cpu').waitFor();
  await page.getByLabel('Use this machine’s GPUs').check();
  await page.getByLabel('Make of the GPUs').selectOption('Intel');
  await page.locator('main code', { hasText: /python3 -m venv .*GGML_VULKAN.* llama-cpp-python/ }).waitFor();
  await page.getByText('PATH="$PATH:').waitFor();
  assert.equal(await page.getByText('--device cpu').count(), 0);
  assert.equal(await page.getByRole('radio', { name: /^Also GGUF files/ }).isChecked(), true);
});
await test('grades: the form warns of an unused template, and sends the scorer', 'user=lender', async (page) => {
  await shown(page, '/submit?model=org/small-instruct&tasks=gsm8k');
  const warning = page.getByRole('status').getByText('has a chat template');
  await warning.waitFor();
  await page.getByLabel('Apply the chat template').check();
  await warning.waitFor({ state: 'detached' });
  await page.getByText('Generation settings', { exact: true }).click();
  await page.getByLabel('Scorer').selectOption('math');
  const sent = page.waitForRequest((request) => request.method() === 'POST' && request.url().endsWith('/jobs'));
  await page.getByRole('button', { name: 'Run', exact: true }).click();
  assert.partialDeepStrictEqual((await sent).postDataJSON(), { scorer: 'math' });
}, true);
await test('chat: thinking is rendered on request, as text', '', async (page) => {
  await shown(page, `${run(kWithGroups)}/items/gsm8k/${kChatItem}`);
  await page.getByRole('cell', { name: 'token limit, still thinking' }).waitFor();
  assert.match((await page.getByRole('region', { name: 'Conversation' }).textContent())!, /<script>alert\(1\)<\/script>/);
  assert.equal(await page.locator('.thinking').count(), 0);
  await page.locator('summary', { hasText: 'Thinking' }).click();
  assert.match((await page.locator('.thinking').textContent())!, /<script>alert\(1\)<\/script>.*<\/think>$/s);
});
await test('chat: a score with a standard error of 0 is drawn', '', async (page) => {
  await page.route(/\/runs\/\d+\?/, async (route) => {
    const response = await route.fetch();
    await route.fulfill({ response, body: (await response.text()).replace(/"(low|high)(_50)?":[\d.]+/g, '"$1$2":0') });
  });
  await shown(page, `${run(5)}?tab=scores`);
  await page.getByText('between 0.0% and 0.0%').first().waitFor({ state: 'attached' });
});
await test('chat: the form submits any task with its settings', 'user=lender', async (page) => {
  await shown(page, '/submit?model=gpt2&tasks=gsm8k');
  await page.getByLabel('Other lm-eval tasks').pressSequentially('gsm8k_cot, aime25');
  await page.getByLabel('Apply the chat template').check();
  await page.getByLabel('Thinking', { exact: true }).selectOption('On');
  await page.getByLabel('Repeats').fill('8');
  await page.getByLabel('Temperature').fill('0.6');
  const sent = page.waitForRequest((request) => request.method() === 'POST' && request.url().endsWith('/jobs'));
  await page.getByRole('button', { name: 'Run', exact: true }).click();
  assert.partialDeepStrictEqual((await sent).postDataJSON(), {
    tasks: ['gsm8k', 'gsm8k_cot', 'aime25'], apply_chat_template: true, enable_thinking: true, think_end_token: '</think>', repeats: 8, gen_kwargs: { do_sample: true, temperature: 0.6 },
  });
});
await test('kinds: the items of a perplexity are neither correct nor wrong', '', async (page) => {
  await shown(page, `${run(9)}?tab=map`);
  await page.getByRole('button', { name: /^Map of 62 items of wikitext: 62 settled/ }).waitFor();
  await shown(page, run(9));
  assert.equal(await page.getByRole('navigation', { name: 'Filter items' }).getByRole('link', { name: /^Wrong/ }).count(), 0);
});
await test('uploads: reported metrics are marked as not checked', 'user=lender', async (page) => {
  await shown(page, `${run(kOfPlugin)}?tab=scores`);
  await page.getByRole('heading', { name: 'Metrics reported by Ada, not checked', exact: true }).waitFor();
  assert.match((await page.locator('main h1').textContent())!, /tinyMMLU \(uploaded\)/);
});
await test('uploads: a cell of the confusion matrix opens its answers, and an item keeps the filter', 'user=lender', async (page) => {
  await shown(page, run(kOwnFile));
  await page.getByText('The 10 lowest of 12 labels').waitFor();
  await page.getByRole('button', { name: 'Show the whole matrix' }).click();
  const matrix = page.getByRole('table', { name: 'Confusion matrix' });
  await matrix.getByRole('rowheader', { name: kHostile.markup }).waitFor();
  await matrix.getByRole('link', { name: /: 2 items$/ }).first().press('Enter');
  await until('only its answers are listed', async () => (await page.locator('#list [data-row]').count()) === 2);
  await page.locator('#list [data-row]').first().click();
  await page.locator('a[rel=next]').click();
  await page.getByRole('link', { name: /^Items: Target/ }).click();
  await page.getByRole('link', { name: /^Remove the filter: Target/ }).click();
  await until('all answers are listed', async () => (await page.locator('#list [data-row]').count()) === 40);
});
await test('uploads: a page says why it has no text', '', async (page) => {
  await shown(page, run(kOwnFile));
  await page.getByText('The text of an upload is for its submitter').waitFor();
  assert.equal(await page.getByRole('searchbox', { name: 'Search prompts' }).count(), 0);
  await shown(page, `${run(kOwnFile)}?tab=details`);
  assert.equal(await page.getByRole('link', { name: /^samples_/ }).count(), 0);
  await shown(page, `${run(kDropped)}/items/gsm8k/2`);
  await page.getByText('The prompts of this run are no longer stored.').waitFor();
});
await test('who only lends machines is told so before he fills in a run', 'user=lender', async (page) => {
  await page.route('**/api/v1/session', async (route) => {
    const response = await route.fetch(), session = (await response.json()) as { user: object };
    await route.fulfill({ response, json: { ...session, user: { ...session.user, role: 'lender' } } });
  });
  await shown(page, '/submit');
  await page.getByText('Your account can only lend machines').waitFor();
  assert.equal(await page.getByLabel('Model', { exact: true }).count(), 0);
});
await test('an unknown path is 404, with a page', '', async (page) => {
  const response = await page.goto(base + '/no/such/page');
  assert.equal(response?.status(), 404);
  await page.waitForSelector('text=Page not found');
}, true);
await test('a server that goes away: the dot says so within 10 s, what was there stays, and all is well 5 s after it is back', '', async (page) => {
  await shown(page, '/');
  await until('it is live', async () => (await banner(page)).includes('live'));
  const sentence = await page.locator('h1').textContent();
  stop_server();
  await until('the dot says so', async () => (await banner(page)).includes('not live since'), 10_000);
  assert.equal(await page.locator('h1').textContent(), sentence);
  start_server();
  await until('it is live again', async () => !(await banner(page)).includes('not live'), 5_500);
}, true);
await test('a pool’s server that is silent: every page says since when, and goes on when it is heard', '', async (page) => {
  const sentence = page.getByText('The pool’s server has not responded since');
  await shown(page, '/');
  await until('it is live', async () => (await banner(page)).includes('live'));
  pool.is_silent = true;
  await sentence.waitFor();
  assert.match(await banner(page), /not live since/);
  await page.getByRole('link', { name: 'Leaderboard', exact: true }).click();
  await page.getByRole('heading', { name: 'Leaderboard' }).waitFor();
  await until('the dot stays', async () => (await banner(page)).includes('not live since'));
  pool.is_silent = false;
  await until('it is live again', async () => !(await banner(page)).includes('not live'));
  await page.goBack();
  await page.getByRole('heading', { name: /machines are running/ }).first().waitFor();
  assert.equal(await sentence.count(), 0);
});

// The browser's own measure; 0.05 is half of what it calls good. Answers take half a second, so that bars are seen first.
for (const [width, url] of [1280, 390].flatMap((width) => ['/', '/jobs', '/leaderboard', '/machines', run(0), `${run(5)}/items/tinyMMLU/2`].map((url) => [width, url] as const))) {
  await test(`nothing jumps while ${url} fills at ${width}`, '', async (page) => {
    await page.setViewportSize({ width, height: 900 });
    await page.addInitScript(() => {
      new PerformanceObserver((list) => {
        for (const entry of list.getEntries() as unknown as { value: number; hadRecentInput: boolean }[]) {
          if (!entry.hadRecentInput) (window as unknown as { moved: number }).moved = ((window as unknown as { moved?: number }).moved ?? 0) + entry.value;
        }
      }).observe({ type: 'layout-shift', buffered: true });
    });
    await page.route('**/api/**', async (route) => {
      if (!route.request().url().includes('/events')) await new Promise((resolve) => setTimeout(resolve, 500));
      await route.continue().catch(() => {});
    });
    await shown(page, url);
    await page.waitForTimeout(1000);
    const moved = await page.evaluate(() => (window as unknown as { moved?: number }).moved ?? 0);
    assert.ok(moved < 0.05, `layout shift ${moved.toFixed(3)}`);
  });
}

await finish();
