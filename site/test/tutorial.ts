// The browser's part of docs/start/tutorial.md. tests/system/website/tutorial_test.py runs the commands and checks what this prints.
//
//   node test/tutorial.ts LINK FOLDER WORD
// LINK is the one that `muster view` printed, FOLDER receives the screenshots, and WORD is searched for among the wrong answers.
// After the tutorial's commands with its real models, 2-run.png and 6-changed-part.png are its pictures in docs/pictures.
import assert from 'node:assert/strict';
import path from 'node:path';
import { axe, launch, open, overflow, settled, visible_answers } from './browser.ts';

const [link, folder, word] = process.argv.slice(2) as [string, string, string];
const browser = await launch();
const { page, complaints, foreign } = await open(browser, link, '', { width: 1280, height: 800, dark: false });
page.setDefaultTimeout(60_000);
const texts_of = async (selector: string) => (await page.locator(selector).allInnerTexts()).map((text) => text.replace(/\s+/g, ' ').trim());

async function photograph(name: string, part?: string) {
  await settled(page);
  await page.screenshot({ path: path.join(folder, `${name}.png`), fullPage: true });
  if (part !== undefined) await page.locator(part).screenshot({ path: path.join(folder, `${name}-part.png`) });
  assert.deepEqual(await axe(page), [], name);
  assert.equal(await overflow(page), '', name);
}

// Waits until the list shows the reply to the request that `act` causes.
async function with_list(act: () => Promise<unknown>) {
  const reply = page.waitForResponse((response) => response.url().includes('/items/questions?'));
  await act();
  const { items } = (await (await reply).json()) as { items: unknown[] };
  await page.locator('#list tbody tr').nth(items.length - 1).waitFor();
  await page.locator('#list tbody tr').nth(items.length).waitFor({ state: 'detached' });
}

try {
  await page.goto(link);
  await page.getByRole('heading', { name: 'second', level: 1 }).waitFor();
  const first = page.locator('#all li', { has: page.getByRole('link', { name: 'first', exact: true }) }).getByRole('link', { name: /^questions/ });
  await first.waitFor();
  await photograph('1-runs');
  const runs = await texts_of('#all');

  await first.click();
  const changed_link = page.getByRole('navigation', { name: 'Answers that changed' }).getByRole('link', { name: 'second' });
  await changed_link.waitFor();
  await page.locator('#list tbody tr').first().waitFor();
  await photograph('2-run');
  assert.ok((await visible_answers(page, 1280, 800)) >= 8);
  assert.ok((await visible_answers(page, 390, 844)) >= 2);
  const verdicts = await texts_of('#list tbody .outcome');
  await with_list(() => page.getByLabel('Verdict by').selectOption('lm-eval’s metric'));
  await page.getByRole('link', { name: /^Right\s*0$/ }).waitFor();
  await with_list(() => page.goBack());
  await with_list(() => page.getByRole('link', { name: /^Wrong\s*\d/ }).click());
  await photograph('3-wrong', '#list');
  const wrong = await texts_of('#list tbody tr');

  // The keys step through the wrong answers, and lead back to their list.
  await page.locator('#list tbody .answer').first().click();
  await page.locator('a[rel=next]').waitFor();
  await page.keyboard.press('j');
  await page.getByRole('heading', { name: `questions item ${Number.parseInt(wrong[1]!, 10)}` }).waitFor();
  await with_list(() => page.keyboard.press('u'));
  assert.equal(new URL(page.url()).searchParams.get('only'), 'wrong');
  await with_list(() => page.getByRole('searchbox', { name: 'Search prompts and answers' }).fill(word));
  await page.locator('#list mark', { hasText: word }).first().waitFor();
  await photograph('4-search');
  const found = await texts_of('#list tbody tr');

  await page.locator('#list tbody a').first().click();
  await page.getByRole('heading', { name: 'Conversation' }).waitFor();
  await photograph('5-item');
  const item = await texts_of('main');

  await page.getByRole('navigation', { name: 'Main' }).getByRole('link', { name: 'Experiments' }).click();
  for (const name of ['first', 'second']) await page.getByRole('checkbox', { name: new RegExp(` of ${name}$`) }).click();
  await page.getByRole('region', { name: 'Summary' }).waitFor();
  await page.getByRole('link', { name: /^Changed\s*\d/ }).click();
  await page.locator('summary', { hasText: 'Both right' }).first().waitFor({ state: 'detached' });
  await page.getByRole('group', { name: 'Answer of second' }).first().waitFor();
  await photograph('6-changed', 'section:has([aria-label="Filter items"])');
  const changed = await texts_of('main li:has([aria-label="Answer of first"])');

  assert.deepEqual([complaints, foreign], [[], []]);
  console.log(JSON.stringify({ runs: runs[0], verdicts, wrong, found, item: item[0], changed }));
} catch (error) {
  await page.screenshot({ path: path.join(folder, 'failure.png'), fullPage: true });
  throw error;
} finally {
  await browser.close();
}
