// A researcher finds the lab's results on a real pool. tests/system/website/lab_board_test.py has made the runs.
//
//   node test/lab_board.ts BASE NAME PASSWORD
import assert from 'node:assert/strict';
import { axe, launch, open, overflow, settled } from './browser.ts';

const [base, name, password] = process.argv.slice(2) as [string, string, string];
const browser = await launch();
const { page, complaints, foreign } = await open(browser, base, '', { width: 390, height: 900, dark: false });
page.setDefaultTimeout(30_000);

async function check_page(): Promise<void> {
  await settled(page);
  assert.deepEqual(await axe(page), []);
  assert.equal(await overflow(page), '');
}

try {
  await page.goto(`${base}/leaderboard`);
  await page.getByText('No public run has finished.').waitFor();
  await check_page();
  await page.locator('main').getByRole('link', { name: 'Sign in' }).click();
  await page.getByLabel('Name or email').fill(name);
  await page.getByLabel('Password', { exact: true }).fill(password);
  await page.keyboard.press('Enter');
  await page.getByRole('heading', { name: 'All boards' }).waitFor();
  await page.goto(`${base}/leaderboard`);
  await page.getByText('Ranks are unpaired, so').waitFor();

  await page.goto(base);
  await page.getByText('own questions or an uploaded task').first().waitFor();
  await page.getByRole('link', { name: 'mc', exact: true }).first().click();
  const rows = page.getByRole('region', { name: 'Board', exact: true }).locator('[data-row]');
  await rows.first().waitFor();
  assert.equal(await rows.filter({ hasText: 'lab/tiny' }).count(), 2);
  assert.equal(await rows.filter({ hasText: '50%|tuned' }).count(), 2);
  await check_page();
  assert.deepEqual([...complaints, ...foreign], []);
} finally {
  await browser.close();
}
