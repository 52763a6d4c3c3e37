// Accounts in a browser, against a real website and its database (SQLite): from registering to signing out, at the width
// of a phone and of a desk. Each page: no complaint of the browser, none of axe-core, no sideways scroll.
//
//   node test/accounts.ts URL DATABASE PICTURES
import path from 'node:path';
import fs from 'node:fs';
import { DatabaseSync } from 'node:sqlite';
import type { Page } from 'playwright-core';
import { axe, launch, open, overflow, settled } from './browser.ts';

const [base, database, pictures] = process.argv.slice(2) as [string, string, string];
const kPassword = 'correct Horse 7 staple';
fs.mkdirSync(pictures, { recursive: true });
const wrong: string[] = [];

function link_to(address: string): string {
  const outbox = new DatabaseSync(database, { readOnly: true });
  const row = outbox.prepare("SELECT data FROM outbox WHERE kind = 'verify' AND audience = ?").get(`address:${address}`) as { data: string };
  outbox.close();
  return (JSON.parse(row.data) as { link: string }).link;
}

async function look(page: Page, name: string) {
  await settled(page);
  await page.screenshot({ path: path.join(pictures, `${name}-${page.viewportSize()!.width}.png`), fullPage: true });
  for (const violation of await axe(page)) wrong.push(`${name}: axe: ${violation}`);
  const wide = await overflow(page);
  if (wide !== '') wrong.push(`${name}: ${wide}`);
}

async function register(page: Page, name: string, email: string) {
  await page.goto(base + '/register');
  await page.getByLabel('Name').fill(name);
  await page.getByLabel('Email').fill(email);
  await page.getByLabel('Password', { exact: true }).fill('short');
  await page.getByRole('button', { name: 'Create account' }).click();
  await look(page, 'register-short');
  await page.getByLabel('Password', { exact: true }).fill(kPassword);
  await page.getByRole('button', { name: 'Create account' }).click();
  await page.getByRole('heading', { name: 'Ask an operator to confirm your account' }).waitFor();
  await look(page, 'register-sent');
}

async function confirm(page: Page, link: string, password: string) {
  await page.goto(base + link);
  await page.getByLabel('Password', { exact: true }).fill(password);
  await page.getByRole('button', { name: 'Confirm' }).click();
}

async function sign_in(page: Page, login: string) {
  await page.goto(base + '/sign-in');
  await page.getByLabel('Name or email').fill(login);
  await page.getByLabel('Password', { exact: true }).fill('not this one');
  await page.getByRole('button', { name: 'Sign in' }).click();
  await page.getByRole('alert').waitFor();
  await look(page, 'sign-in-wrong');
  await page.getByLabel('Password', { exact: true }).fill(kPassword);
  await page.getByRole('button', { name: 'Sign in' }).click();
  await page.waitForURL(base + '/');
}

async function account(page: Page) {
  for (const tab of ['profile', 'sign-in', 'tokens', 'notifications', 'sessions', 'delete']) {
    await page.goto(`${base}/account/${tab}`);
    await look(page, `account-${tab}`);
  }
  await page.goto(base + '/account/tokens');
  await page.getByLabel('Name').fill('laptop');
  await page.getByRole('button', { name: 'Create token' }).click();
  await page.locator('code', { hasText: 'muster_' }).last().waitFor();
  await look(page, 'account-token-made');
  await page.goto(base + '/join');
  await page.getByRole('button', { name: 'Create join command' }).click();
  await page.locator('main code', { hasText: 'muster worker' }).waitFor();
  await page.getByRole('radio', { name: /^Docker/ }).check();
  await page.locator('main code', { hasText: 'docker run' }).waitFor();
  await look(page, 'join-made');
  await page.goto(base + '/account/profile');
  await page.getByRole('button', { name: 'Sign out' }).click();
  await page.waitForURL(base + '/');
  await page.goto(base + '/account');
  await page.getByRole('link', { name: 'Create account' }).waitFor();
}

const browser = await launch();
for (const width of [1280, 390]) {
  const opened = await open(browser, base, '', { width, height: width === 390 ? 844 : 900, dark: width === 390 });
  const { page } = opened, name = `Ada ${width}`, email = `ada${width}@example.org`;
  try {
    await register(page, name, email);
    const link = link_to(email);
    await confirm(page, link, 'not this one');
    await page.locator('input[name=password][aria-invalid=true]').waitFor();
    await look(page, 'verify-wrong');
    await confirm(page, link, kPassword);
    await page.getByText('Your email address is confirmed').waitFor();
    await look(page, 'verify');
    await confirm(page, link, kPassword);
    await page.getByRole('alert').waitFor();
    await look(page, 'verify-again');
    await sign_in(page, name);
    await account(page);
  } catch (error) {
    wrong.push(`at ${width}: ${String(error).slice(0, 600)}`);
    await page.screenshot({ path: path.join(pictures, `failed-${width}.png`) });
  }
  // What a browser logs of the refusals that were asked for is its own.
  for (const complaint of opened.complaints) if (!/status of (401|403|410|422)/.test(complaint)) wrong.push(`at ${width}: ${complaint}`);
  for (const url of opened.foreign) wrong.push(`at ${width}: asks ${url}`);
  await opened.close();
}
await browser.close();
for (const line of wrong) console.log(line);
console.log(`${wrong.length} faults`);
process.exitCode = wrong.length > 0 ? 1 : 0;
