// A user reads and manages their own runs in a browser. tests/system/website/view_website_test.py starts the website.
//
//   node test/own_runs.ts view LINK NAME TEXT   the link of `muster view`; the run NAME has a question with TEXT, and is removed
//   node test/own_runs.ts link LINK '' TEXT     the link that `muster run` printed in a pool
import assert from 'node:assert/strict';
import { axe, launch, open, overflow, settled } from './browser.ts';

const [mode, link, name, text] = process.argv.slice(2) as [string, string, string, string];
const browser = await launch();
const { page, complaints, foreign } = await open(browser, mode === 'view' ? link : new URL(link).origin, '', { width: 1280, height: 900, dark: false });
page.setDefaultTimeout(30_000);
// Up to 2 s after the rename, the page is told to read the run again. That request can arrive after the removal.
let is_removed = false;
const is_late_read = (complaint: string) => is_removed && /status of 404 .*\/api\/v1\/jobs\/\w+/.test(complaint);
const press = (label: string) => page.getByRole('button', { name: label, exact: true }).click();

async function check_page(): Promise<void> {
  await settled(page);
  assert.deepEqual(await axe(page), []);
  assert.equal(await overflow(page), '');
}

async function download_samples(): Promise<string> {
  await page.getByRole('link', { name: 'Details', exact: true }).click();
  const address = await page.getByRole('link', { name: /^samples_/ }).evaluate((element: HTMLAnchorElement) => element.href);
  return (await page.request.get(address)).text();
}

async function manage_local_run(): Promise<void> {
  await page.getByRole('heading', { name, level: 1 }).waitFor();
  const run = page.getByRole('region', { name: 'Scores by task' }).getByRole('link', { name: 'questions', exact: true });
  await check_page();
  await run.click();
  await page.getByText(text).first().waitFor();
  await page.reload();
  await page.getByText(text).first().waitFor();
  await check_page();
  assert.ok((await download_samples()).includes(text));
  const links = await page.locator('a[href]').evaluateAll((all: HTMLAnchorElement[]) => all.map((one) => one.href));
  assert.deepEqual(links.filter((one) => !one.startsWith(link) || /\/(machines|join|submit|sign-in|account|operator)\b/.test(one.slice(link.length - 1))), []);

  await press('Rename');
  await page.getByLabel('Name', { exact: true }).fill('<i>better</i>');
  await press('Save name');
  await page.getByRole('heading', { name: '<i>better</i>', level: 1 }).waitFor();
  await press('Remove');
  assert.deepEqual(complaints, []);
  is_removed = true;
  await press('Remove run');
  await page.getByText('No runs are kept yet').waitFor();
  assert.deepEqual(await page.context().cookies(), []);
}

async function read_linked_run(): Promise<void> {
  await page.getByText(text).first().waitFor();
  assert.ok(!page.url().includes('key='), page.url());
  await page.reload();
  await page.getByText(text).first().waitFor();
  assert.ok((await download_samples()).includes(text));
  assert.equal(await page.getByRole('button', { name: 'Remove' }).count(), 0);
}

try {
  await page.goto(link);
  await (mode === 'view' ? manage_local_run() : read_linked_run());
  assert.deepEqual([...complaints.filter((one) => !is_late_read(one)), ...foreign], []);
} finally {
  await browser.close();
}
