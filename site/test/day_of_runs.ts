// The viewer after the commands of tests/support/day_of_runs.py. tests/system/website/view_website_test.py starts it.
//
//   node test/day_of_runs.ts LINK
import assert from 'node:assert/strict';
import { axe, launch, open, overflow, settled } from './browser.ts';

const link = process.argv[2]!;
const browser = await launch();
const { page, complaints, foreign } = await open(browser, link, '', { width: 1280, height: 800, dark: false });
page.setDefaultTimeout(30_000);
const row_of = (name: string) => page.getByRole('row').filter({ has: page.getByRole('link', { name, exact: true }) });

async function check_page(): Promise<void> {
  await settled(page);
  assert.deepEqual(await axe(page), []);
  for (const width of [390, 1280]) {
    await page.setViewportSize({ width, height: 800 });
    await settled(page);
    assert.equal(await overflow(page), '');
  }
}

async function open_experiment(name: string): Promise<void> {
  await page.getByRole('navigation', { name: 'Main' }).getByRole('link', { name: 'Experiments' }).click();
  await page.locator('#all li').nth(10).waitFor();
  await page.getByRole('searchbox', { name: /^Search names/ }).fill(name);
  await page.waitForURL((url) => url.searchParams.has('q'));
  await page.locator('#all li').nth(10).waitFor({ state: 'detached' });
  await settled(page);
  await page.locator('#all').getByRole('link', { name, exact: true }).click();
  await page.getByRole('heading', { name, level: 1 }).waitFor();
}

try {
  await page.goto(link);
  await page.getByRole('heading', { name: 'sizes', level: 1 }).waitFor();
  const last = row_of('large').first();
  assert.match(await last.innerText(), /\d\.\d to /);
  assert.ok((await last.boundingBox())!.y < 700);
  await page.locator('#all li').nth(10).waitFor();
  await check_page();
  await last.getByRole('link').click();
  await page.getByRole('heading', { name: 'Items' }).waitFor();
  await page.getByRole('region', { name: 'Verdict' }).getByText(/^large .* small/).waitFor();

  await open_experiment('<b>50%_of|it');
  await page.getByText('--tasks choices.csv,topics.csv').waitFor();
  await open_experiment('shots');
  await page.getByRole('listitem').filter({ hasText: /shots\/v2\s+removed/ }).waitFor();
  await open_experiment('lr4');
  await page.locator('figure li', { hasText: 'lr3' }).waitFor();
  assert.equal(await page.locator('figure .dot').count(), 8);

  await open_experiment('quantized');
  await row_of('./q/model-Q8_0').getByText(/\d\.\d{5}$/).first().waitFor();
  assert.match(await row_of('./q/model-f32').innerText(), /baseline/);

  // Each run of the eleven commands is in an experiment, and so has no row of its own.
  await page.goto(`${link}checkpoints`);
  await page.locator('#all li').nth(10).waitFor();
  assert.equal(await page.locator('#all li').count(), 11);
  await check_page();
  for (const name of ['lr4', 'lr3']) await page.getByRole('checkbox', { name: new RegExp(`checkpoint-24 of ${name}$`) }).click();
  await page.getByRole('region', { name: 'Summary' }).waitFor();
  assert.match(await page.getByRole('region', { name: 'Compared task' }).locator('dt').first().innerText(), /lr4|runB/);
  assert.deepEqual([...complaints, ...foreign], []);
} finally {
  await browser.close();
}
