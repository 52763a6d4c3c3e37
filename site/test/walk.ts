// Walks every page in every state, at each width and in both themes: no complaint of the browser, none of axe-core, no
// sideways scroll, no request to elsewhere. Pictures go to build/site/pictures.
//
//   node test/walk.ts [--only WORD] [--quick] [--pictures] [--verbose]
// --pictures: those of docs/pictures, made anew, and no other view.
//
// Starting a renderer and running axe-core take most of the time. The views therefore share a tab for each core.
import type { Page } from 'playwright-core';
import fs from 'node:fs';
import os from 'node:os';
import path from 'node:path';
import { axe, broken_words, launch, type Look, open, type Opened, overflow, settled } from './browser.ts';
import { faults, start } from './stand_in.ts';
import { kViews, type View } from './views.ts';

const flag = (name: string) => process.argv.includes(name);
const only = process.argv.includes('--only') ? process.argv[process.argv.indexOf('--only') + 1]! : '';
const kForDocs = ['start-412', 'leaderboard', 'job-running', 'item-disputed', 'compare'];
const kPictures = path.resolve(import.meta.dirname, flag('--pictures') ? '../../docs/pictures' : '../../build/site/pictures');
fs.mkdirSync(kPictures, { recursive: true });

const kLooks: Look[] = flag('--quick')
  ? [{ width: 1280, height: 900, dark: false }, { width: 390, height: 844, dark: true }]
  : [390, 1280].flatMap((width) => [false, true].map((dark) => ({ width, height: width === 390 ? 844 : 900, dark })));
const kOtherWidths = [320, 768, 1920], kMaxTabs = 4;

const server = await start(0);
const port = (server.address() as { port: number }).port, base = `http://127.0.0.1:${port}`;
const browser = await launch();
let walked = 0;
const wrong = new Set<string>();

function report(fault: string) {
  if (!wrong.has(fault)) console.log(fault);
  wrong.add(fault);
}

// Of the page's first screens; an open dialog or popover belongs to the window as it is. In a window as high as that,
// since a whole-page screenshot loses large canvases.
async function picture(page: Page, view: View, look: Look) {
  if (!flag('--pictures') && !/keys|cancel|publish|remove|pardon|menu|definition/.test(view.name)) {
    const height = await page.evaluate(() => document.documentElement.scrollHeight);
    await page.setViewportSize({ width: look.width, height: Math.min(Math.max(height, look.height), 2400) });
    await page.waitForTimeout(80);
  }
  if (flag('--pictures')) await label_as_sample(page, view, look);
  await page.screenshot({ path: path.join(kPictures, `${view.name}-${look.width}${look.dark ? '-dark' : ''}.png`) });
  await page.setViewportSize({ width: look.width, height: look.height });
}

// The docs' pictures pair real model names with generated scores, so each one says that its data is a sample.
async function label_as_sample(page: Page, view: View, look: Look) {
  if (view.name === 'item-disputed') await page.setViewportSize({ width: look.width, height: look.width === 390 ? 1340 : 1000 });
  await page.evaluate(() => {
    if (document.getElementById('sample') !== null) return;
    const label = document.body.appendChild(document.createElement('div'));
    label.id = 'sample';
    label.textContent = 'Invented questions and scores';
    label.style.cssText = 'position: fixed; right: 0; bottom: 0; padding: 2px 8px; font-size: 12px; background: var(--text); color: var(--page)';
    label.setAttribute('aria-hidden', 'true');
  });
}

// Leaves the tab as a new one would be, on the pool of the view.
async function prepare_tab(opened: Opened, view: View, look: Look) {
  const { page } = opened, context = page.context();
  await page.goto('about:blank');
  const session = await context.newCDPSession(page);
  await session.send('Storage.clearDataForOrigin', { origin: base, storageTypes: 'all' });
  await session.send('Page.resetNavigationHistory');
  await session.detach();
  await context.clearCookies();
  if (view.pool) await context.addCookies([{ name: 'stand_in', value: encodeURIComponent(view.pool), url: base }]);
  await page.mouse.move(0, 0);
  await page.setViewportSize({ width: look.width, height: look.height });
  await page.emulateMedia({ colorScheme: look.dark ? 'dark' : 'light' });
  opened.complaints.length = opened.foreign.length = 0;
}

async function check_layout(page: Page, look: Look, say: (what: string) => void) {
  const wide = await overflow(page);
  if (wide !== '') say(wide);
  const broken = await broken_words(page);
  if (broken.length > 0) say(`words break across lines: ${broken.join(', ')}`);
  if ((await page.title()) === '') say('no title');
  if ((await page.locator('main h1').count()) !== 1) say(`${await page.locator('main h1').count()} h1`);
  for (const width of look === kLooks[0] ? kOtherWidths : []) {
    await page.setViewportSize({ width, height: 900 });
    await page.waitForTimeout(80);
    const wide = await overflow(page);
    if (wide !== '') say(`resized to ${width}: ${wide}`);
  }
}

// Returns the tab for the next view, which is a new one after a failure.
async function visit(opened: Opened, view: View, look: Look): Promise<Opened> {
  const { page } = opened, began = Date.now();
  const say = (what: string) => report(`${view.name} at ${look.width}${look.dark ? ' dark' : ''}: ${what}`);
  try {
    await prepare_tab(opened, view, look);
    await page.goto(base + view.url);
    await settled(page);
    if (view.does) {
      await view.does(page);
      await settled(page);
    }
    await picture(page, view, look);
    for (const violation of await axe(page)) say(`axe: ${violation}`);
    await check_layout(page, look, say);
    // That a status is logged is the browser's; it is the page's fault only where none was awaited.
    for (const complaint of opened.complaints) {
      const is_awaited = view.expects !== undefined && complaint.includes('Failed to load resource') && complaint.includes(String(view.expects));
      const is_left_hanging = view.pool?.startsWith('slow') && complaint.includes('net::');
      if (!is_awaited && !is_left_hanging) say(complaint);
    }
    for (const url of opened.foreign) say(`asks ${url}`);
    await page.evaluate(() => sessionStorage.clear());
  } catch (error) {
    say(`could not be walked: ${String(error).slice(0, 300)}`);
    await opened.close();
    opened = await open(browser, base, '', look);
  }
  for (const fault of faults.splice(0)) report(`the stand-in: ${fault}`);
  if (flag('--verbose')) console.log(`${view.name} ${look.width}${look.dark ? ' dark' : ''} ${Date.now() - began} ms`);
  return opened;
}

const views = kViews.filter(({ name }) => new RegExp(only).test(name) && (!flag('--pictures') || kForDocs.includes(name)));
const waiting = views.values();
await Promise.all(Array.from({ length: Math.min(os.availableParallelism(), kMaxTabs) }, async () => {
  let tab = await open(browser, base, '', kLooks[0]!);
  for (const view of waiting) {
    for (const look of kLooks) tab = await visit(tab, view, look);
    if (++walked % 25 === 0) console.log(`${walked} of ${views.length} views`);
  }
}));
await browser.close();
server.closeAllConnections();
server.close();

for (const fault of faults) report(`the stand-in: ${fault}`);
console.log(`${kViews.length} views; ${walked} walked; ${wrong.size} faults`);
process.exitCode = wrong.size > 0 || walked === 0 ? 1 : 0;
