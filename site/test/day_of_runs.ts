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
  await page.getByRole('searchbox', { name: /^Search names/ }).fill(name);
  await page.locator('#all li').nth(1).waitFor({ state: 'detached' });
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
  await page.getByRole('region', { name: 'Summary' }).getByText(/^large .* small/).waitFor();

  await open_experiment('<b>50%_of|it');
  await page.getByText('--tasks choices.csv,topics.csv').waitFor();
  await open_experiment('shots');
  await page.getByRole('listitem').filter({ hasText: /shots\/v2\s+removed/ }).waitFor();
  await open_experiment('lr4');
  await page.locator('figure li', { hasText: 'lr3' }).waitFor();
  assert.equal(await page.locator('figure .dot').count(), 8);

  await page.getByRole('link', { name: 'Checkpoints', exact: true }).click();
  await row_of('./q/model-Q8_0').getByText(/\d\.\d{5}$/).waitFor();
  assert.match(await row_of('./q/model-f32').innerText(), /baseline/);
  const titles = await page.locator('tbody th').allInnerTexts();
  assert.deepEqual(titles, [...new Set(titles)]);
  assert.equal(await page.locator('thead th').count(), 13);
  await check_page();
  await page.getByLabel('Setting of mc').selectOption({ label: '6 items (1 checkpoint)' });
  await page.getByRole('columnheader', { name: /^mc .*· 6\sitems/ }).waitFor();
  assert.deepEqual([...complaints, ...foreign], []);
} finally {
  await browser.close();
}
