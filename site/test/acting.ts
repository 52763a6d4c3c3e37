// What the tests of acts share: the stand-in, a browser, and a test a page of its own.
import assert from 'node:assert/strict';
import type { Socket } from 'node:net';
import type { Browser, Page } from 'playwright-core';
import { launch, type Look, open, settled } from './browser.ts';
import { kJobs } from './fixtures.ts';
import { faults, start } from './stand_in.ts';

export const kDesk: Look = { width: 1280, height: 900, dark: false };
const only = process.argv[2] ?? '';
const server = await start(0);
const port = (server.address() as { port: number }).port;
let passed = 0, failed = 0;

export const base = `http://127.0.0.1:${port}`;
export const browser: Browser = await launch();
export const run = (i: number) => `/jobs/${kJobs[i]!.job}/${kJobs[i]!.run}`;
export const focused = (page: Page) => page.evaluate(() => document.activeElement?.tagName + ' ' + (document.activeElement?.textContent ?? '').trim().slice(0, 60));
export const at = (page: Page) => page.evaluate(() => location.pathname + location.search);

// `pool`: which one the stand-in shows. `can_complain`: the browser, of what is asked for to be wrong.
export async function test(name: string, pool: string, act: (page: Page) => Promise<void>, can_complain = false) {
  if (!name.includes(only)) return;
  const opened = await open(browser, base, pool, kDesk);
  await opened.page.context().grantPermissions(['clipboard-read', 'clipboard-write']);
  try {
    await act(opened.page);
    if (!can_complain) assert.deepEqual(opened.complaints, []);
    ++passed;
  } catch (error) {
    ++failed;
    console.log(`FAILED ${name}: ${(error as Error).message.slice(0, 500)}`);
  }
  await opened.close();
}
export async function shown(page: Page, url: string) {
  await page.goto(base + url);
  await settled(page);
}
export async function until(what: string, is_so: () => Promise<boolean>, wait_ms = 8000) {
  const end = Date.now() + wait_ms;
  while (!(await is_so())) {
    if (Date.now() > end) throw new Error(`waited in vain until ${what}`);
    await new Promise((resolve) => setTimeout(resolve, 50));
  }
}

// A stopped server resets every connection. It keeps its port, which another process could otherwise take.
const reset = (socket: Socket) => socket.resetAndDestroy();
export function stop_server() {
  server.on('connection', reset);
  server.closeAllConnections();
}
export function start_server() {
  server.off('connection', reset);
}

export async function finish() {
  await browser.close();
  stop_server();
  await new Promise((resolve) => server.close(resolve));
  for (const fault of new Set(faults)) console.log(`the stand-in: ${fault}`);
  console.log(`${passed} passed, ${failed} failed`);
  process.exitCode = failed > 0 || faults.length > 0 || passed === 0 ? 1 : 0;
}
