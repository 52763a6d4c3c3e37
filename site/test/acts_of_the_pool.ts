// What an operator's dialogs promise, and what open pages do when the pool changes. acts.ts runs these.
import assert from 'node:assert/strict';
import type { Page } from 'playwright-core';
import { shown, test, until } from './acting.ts';
import { pool } from './stand_in.ts';

async function pass_an_outage(page: Page): Promise<void> {
  const silence = page.getByText('not live since').first();
  pool.is_silent = true;
  await silence.waitFor().finally(() => (pool.is_silent = false));
  await silence.waitFor({ state: 'detached' });
}

function count_requests(page: Page, path: string): () => number {
  let count = 0;
  page.on('request', (request) => (count += Number(new URL(request.url()).pathname === `/api/v1${path}`)));
  return () => count;
}

for (const [url, act, promise] of [['/machines/mine', 'Quarantine', /earlier votes stop counting/], ['/operator/users', 'Disable', /tokens, logins and run links are suspended/]] as const) {
  await test(`${act} says what it will do`, 'user=operator', async (page) => {
    await shown(page, url);
    await page.getByRole('button', { name: new RegExp(`^${act}`) }).first().click();
    assert.match((await page.getByRole('dialog').textContent())!, promise);
  });
}

await test('My machines reads its totals again while the pool works', 'user=lender', async (page) => {
  const asked = count_requests(page, '/me/machines');
  await shown(page, '/machines/mine');
  const before = asked();
  await until('they are read again', () => Promise.resolve(asked() > before), 20_000);
});

await test('the error of a pause ends with the outage', 'user=lender', async (page) => {
  await page.route('**/pause', (route) => route.fulfill({ status: 503, json: { title: 'Unavailable', detail: 'No server answers.', status: 503 } }));
  await shown(page, '/machines/mine');
  await page.getByRole('button', { name: 'Pause' }).first().click();
  await page.getByRole('button', { name: '1 hour' }).click();
  await page.getByRole('alert').getByText('No server answers.').waitFor();
  await pass_an_outage(page);
  await page.getByRole('alert').getByText('No server answers.').waitFor({ state: 'detached' });
}, true);

await test('Start reads the lab’s boards again when runs were withdrawn', 'user=lender', async (page) => {
  const asked = count_requests(page, '/boards');
  await shown(page, '/');
  const before = asked();
  await pass_an_outage(page);  // It ends with the same event as Make private.
  await until('they are read again', () => Promise.resolve(asked() > before));
});
