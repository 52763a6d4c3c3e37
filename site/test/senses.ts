// For whom and where pages are seen: by keyboard, on paper, in large type, without motion, in other zones of time, in many
// tabs, offline.
import assert from 'node:assert/strict';
import type { Page } from 'playwright-core';
import { base, browser, finish, kDesk, run, shown, test, until } from './acting.ts';
import { open, overflow } from './browser.ts';
import { line } from './stand_in.ts';

const kPages = ['/', '/leaderboard', '/jobs', run(5), `${run(5)}/items/tinyMMLU/2`, '/join', '/register'];

// Where the focus is: what has it, how wide its ring is, and whether it can be seen.
const focus = (page: Page) =>
  page.evaluate(() => {
    const element = document.activeElement as HTMLElement, box = element.getBoundingClientRect();
    const ring = [element, element.closest('label'), element.nextElementSibling].map((one) => (one === null ? null : getComputedStyle(one)));
    return {
      what: `${element.tagName} ${(element.getAttribute('aria-label') ?? element.textContent ?? '').trim().slice(0, 40)}`,
      is_body: element === document.body,
      ring: Math.max(...ring.map((style) => (style === null || style.outlineStyle === 'none' ? 0 : parseFloat(style.outlineWidth)))),
      is_seen: box.bottom > 0 && box.top < innerHeight && box.right > 0 && box.left < innerWidth,
    };
  });

for (const url of kPages) {
  await test(`${url} by keyboard, at twice the size, and on paper`, '', async (page) => {
    await shown(page, url);
    for (let i = 0; i < 60; ++i) {
      await page.keyboard.press('Tab');
      const now = await focus(page);
      if (now.is_body) break;
      if (i === 0) assert.match(now.what, /Skip/);
      assert.ok(now.ring >= 2 && now.is_seen, JSON.stringify(now));
    }
    await page.setViewportSize({ width: kDesk.width / 2, height: kDesk.height / 2 });
    assert.equal(await overflow(page), '', 'at twice the size');
    await page.setViewportSize({ width: 794, height: 1123 });
    await page.emulateMedia({ media: 'print', colorScheme: 'dark' });
    assert.equal(await overflow(page), '', 'on paper');
    assert.equal(await page.locator('header nav:visible, footer:visible, button:not(.defined):visible').count(), 0, 'of buttons only words that are explained stay');
    assert.deepEqual(await page.evaluate(() => [getComputedStyle(document.body).backgroundColor, getComputedStyle(document.body).color]), ['rgb(255, 255, 255)', 'rgb(0, 0, 0)']);
    assert.equal(await page.evaluate(() => getComputedStyle(document.documentElement).getPropertyValue('--waiting')), '#856821', 'shapes are as on a light page');
  });
}

await test('nothing moves for who wants no motion, and numbers still change', '', async (page) => {
  await shown(page, run(1));
  const before = await page.locator('.big').textContent();
  await until('a number has changed', async () => (await page.locator('.big').textContent()) !== before);
  assert.equal(await page.evaluate(() => document.getAnimations().length), 0);
});
await test('two zones of time: one instant, each in its own, and UTC for both', '', async () => {
  const seen: { at: string; here: string; utc: string }[][] = [];
  for (const timezoneId of ['America/Los_Angeles', 'Asia/Kolkata']) {
    const context = await browser.newContext({ timezoneId });
    const page = await context.newPage();
    await shown(page, `${run(5)}?tab=details`);
    seen.push(await page.locator('main time').evaluateAll((times) => times.map((time) => {
      const [here, utc] = (time as HTMLElement).title.split(' local time, ') as [string, string];
      return { at: time.getAttribute('datetime')!.slice(0, 16), here, utc: utc.slice(0, 16) };
    })));
    await context.close();
  }
  const [west, east] = seen as [typeof seen[0], typeof seen[0]];
  assert.ok(west.length > 0 && west.length === east.length);
  west.forEach((time, i) => {
    assert.equal(time.utc, east[i]!.utc);
    assert.notEqual(time.here, east[i]!.here);
    assert.equal(time.utc, time.at.replace('T', ' '));
  });
});
await test('eight tabs: none hangs', '', async (page) => {
  // As a browser has it: of one window's tabs one is seen.
  const hide = (tab: Page, is_hidden: boolean) => tab.evaluate((is_hidden) => {
    Object.defineProperty(document, 'hidden', { value: is_hidden, configurable: true });
    document.dispatchEvent(new Event('visibilitychange'));
  }, is_hidden);
  const tabs = [page];
  await shown(page, '/');
  while (tabs.length < 8) {
    await hide(tabs.at(-1)!, true);
    tabs.push(await page.context().newPage());
    await shown(tabs.at(-1)!, run(1));
  }
  await until('the last one is live', async () => (await tabs.at(-1)!.getByRole('banner').textContent())!.includes('live'));
  await hide(tabs.at(-1)!, true);
  await hide(page, false);
  await page.getByRole('link', { name: 'Jobs', exact: true }).click();
  await page.getByRole('heading', { name: 'Jobs', exact: true, level: 1 }).waitFor();
});
await test('a line that is cut without a word: it says so, and keeps what it had', '', async (page) => {
  await shown(page, '/');
  const sentence = await page.locator('h1').textContent();
  line.is_cut = true;
  await until('the dot says so', async () => (await page.getByRole('banner').textContent())!.includes('not live since'), 10_000);
  assert.equal(await page.locator('h1').textContent(), sentence);
  line.is_cut = false;
  await until('it is live again', async () => !(await page.getByRole('banner').textContent())!.includes('not live'));
}, true);
await test('who clicks twice sends once', 'user=lender&owned=none', async (page) => {
  let sent = 0;
  page.on('request', (request) => (sent += request.method() === 'POST' ? 1 : 0));
  await page.route('**/me/join-tokens', async (route) => {
    await new Promise((resolve) => setTimeout(resolve, 300));
    await route.continue();
  });
  await shown(page, '/join');
  await page.getByRole('button', { name: 'Create join command' }).dblclick();
  await page.waitForSelector('main code');
  assert.equal(sent, 1);
});
await test('a password manager knows what each field is', '', async (page) => {
  const words = async (url: string) => {
    await shown(page, url);
    return page.locator('main input').evaluateAll((inputs) => inputs.map((input) => (input as HTMLInputElement).autocomplete));
  };
  assert.deepEqual(await words('/register'), ['username', 'email', 'new-password']);
  assert.deepEqual(await words('/sign-in'), ['username', 'current-password']);
  assert.deepEqual(await words('/verify?token=abcdefghijklmnop1234'), ['current-password']);
  assert.deepEqual(await words('/reset?token=abcdefghijklmnop1234'), ['new-password']);
});
await test('the theme can be switched while a page is open', '', async () => {
  const opened = await open(browser, base, '', { ...kDesk, dark: true });
  await shown(opened.page, '/leaderboard');
  const ground = () => opened.page.evaluate(() => getComputedStyle(document.body).backgroundColor);
  const dark = await ground();
  await opened.page.emulateMedia({ colorScheme: 'light' });
  assert.notEqual(await ground(), dark);
  await opened.page.getByLabel('Theme').selectOption('dark');
  assert.equal(await ground(), dark);
  assert.deepEqual(opened.complaints, []);
  await opened.close();
});

await finish();
