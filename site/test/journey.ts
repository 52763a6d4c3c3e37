// One person's way through a real pool, from registering to signing out, in a browser: tests/system/website/journey_test.py has the
// pool. What a browser cannot do is asked for on stdout, a line of JSON, and answered by a line on stdin.
//
//   node test/journey.ts BASE WIDTH NAME MODEL LIMIT OTHER
// LIMIT: items a task, or "all"; OTHER: a run of the same items, as JOB.RUN. The last line says what was seen.
import assert from 'node:assert/strict';
import readline from 'node:readline';
import { axe, launch, open, overflow, settled } from './browser.ts';

const [base, width, name, model, limit, other] = process.argv.slice(2) as [string, string, string, string, string, string];
const kPassword = 'correct Horse 7 staple', kJob_ms = 240_000;
const answers = readline.createInterface({ input: process.stdin })[Symbol.asyncIterator]();
async function ask(wants: string, what: string): Promise<string> {
  console.log(JSON.stringify({ wants, what }));
  return String((await answers.next()).value);
}

const browser = await launch();
const { page, complaints, foreign } = await open(browser, base, '', { width: Number(width), height: 900, dark: false });
const seen: Record<string, string> = {};
const press = (text: string) => page.getByRole('button', { name: text, exact: true }).click();
const text_of = async (place: string) => ((await page.locator(place).first().textContent()) ?? '').replace(/\s+/g, ' ').trim();
async function is_well(where: string) {
  await settled(page);
  assert.deepEqual(await axe(page), [], where);
  assert.equal(await overflow(page), '', where);
}

try {
  await page.goto(`${base}/register`);
  await page.getByLabel('Name', { exact: true }).fill(name);
  await page.getByLabel('Email').fill(`${name.toLowerCase()}@example.org`);
  await page.getByLabel('Password', { exact: true }).fill(kPassword);
  await page.keyboard.press('Enter');
  await page.getByRole('heading', { name: 'Check your email' }).waitFor();
  await page.goto(await ask('link', `${name.toLowerCase()}@example.org`));
  await page.getByLabel('Password', { exact: true }).fill(kPassword);
  await page.keyboard.press('Enter');
  await page.getByText('Your email address is confirmed').waitFor();

  await page.goto(`${base}/join`);
  await page.getByRole('radio', { name: /Linux binary/ }).check();
  await press('Create join command');
  await page.getByRole('button', { name: 'Revoke' }).waitFor();
  await is_well('a join command');
  await ask('machine', await text_of('.steps .command code'));
  await page.getByText('has joined. Thank you.').waitFor({ timeout: 30_000 });

  await page.goto(`${base}/submit`);
  await page.getByLabel('Model', { exact: true }).fill(model);
  await page.getByRole('checkbox', { name: /^tinyHellaswag/ }).check();
  if (limit !== 'all') await page.getByLabel('Limit (items per task)').fill(limit);
  await page.getByText(/^\d+ items?, \d+ requests?$/).waitFor();
  await is_well('a form that is filled in');
  await press('Run');
  await page.waitForURL((url) => /^\/jobs\/[0-9a-f]{16}\/\d+$/.test(url.pathname));
  const run = new URL(page.url()).pathname;
  // No reload: it comes by events.
  await page.getByText('Done', { exact: true }).waitFor({ timeout: kJob_ms });
  await is_well('a job that is done');
  seen['run'] = run;
  await page.getByRole('link', { name: 'Scores', exact: true }).first().click();
  await page.getByText('Four decimals and standard errors').click();
  seen['scores'] = await text_of('[aria-label="Exact scores"]');
  await page.goBack();

  await page.locator('main [data-row]').first().click();
  await page.getByRole('heading', { name: /^Votes/ }).waitFor();
  seen['votes'] = await text_of('#votes-title');
  await is_well('an item');

  await page.goto(`${base}/leaderboard?task=tinyHellaswag`);
  await page.getByRole('link', { name: model }).first().waitFor();
  await is_well('the leaderboard');
  seen['board'] = await text_of('main table');

  const [, , job, number] = run.split('/');
  await page.goto(`${base}/compare?a=${job}.${number}`);
  await page.locator(`#run-b option[value="${other}"]`).waitFor({ state: 'attached' });
  await page.getByLabel('Candidate', { exact: true }).selectOption(other);
  await page.getByRole('region', { name: 'Compared task' }).waitFor();
  seen['comparison'] = await text_of('[aria-label="Compared task"]');
  await is_well('a comparison');

  await page.goto(`${base}/account`);
  await press('Sign out');
  await page.goto(`${base}/machines/mine`);
  await page.getByText('Sign in to see your machines').waitFor();
  assert.deepEqual(complaints, []);
  assert.deepEqual(foreign, []);
  console.log(JSON.stringify({ seen }));
} catch (error) {
  console.log(JSON.stringify({ failed: String(error).slice(0, 2000), at: page.url(), complaints }));
  process.exitCode = 1;
}
await browser.close();
process.exit();
