// A browser on another machine than the website's. tests/system/website/website_tls_test.py starts the pool.
//
//   node test/other_machine.ts LINK TEXT NAME PASSWORD    LINK is a run's, with its key; the run has a question with TEXT
import assert from 'node:assert/strict';
import { axe, launch, overflow, settled } from './browser.ts';

const [link, text, name, password] = process.argv.slice(2) as [string, string, string, string];
const { origin, hash } = new URL(link), secure = origin.replace('http:', 'https:');
const browser = await launch();
const page = await (await browser.newContext({ ignoreHTTPSErrors: true, viewport: { width: 390, height: 900 } })).newPage();
const in_the_clear: Promise<string>[] = [];
page.on('request', (request) => {
  if (request.url().startsWith('http:')) in_the_clear.push(request.allHeaders().then((headers) => JSON.stringify([request.url(), headers, request.postData()])));
});

async function move_to_tls(url: string): Promise<void> {
  await page.goto(url);
  const move = page.getByRole('link', { name: 'Continue over HTTPS' });
  await move.waitFor();
  await settled(page);
  assert.deepEqual([await axe(page), await overflow(page), await page.locator('input[type=password]').count()], [[], '', 0]);
  await move.click();
  await page.waitForURL((now) => now.origin === secure);
}

try {
  await move_to_tls(link);
  await page.getByText(text).first().waitFor();

  await move_to_tls(`${origin}/sign-in`);
  await page.getByLabel('Name or email').fill(name);
  await page.getByLabel('Password', { exact: true }).fill(password);
  await page.keyboard.press('Enter');
  await page.waitForURL((now) => now.pathname !== '/sign-in');
  const [cookie] = await page.context().cookies();
  assert.equal(cookie?.secure, true);

  await page.goto(`${origin}/jobs`);
  await page.locator('a[href^="/sign-in"]').first().waitFor({ state: 'attached' });
  await settled(page);
  const sent = (await Promise.all(in_the_clear)).join();
  assert.match(sent, /api\/v1\/jobs/);
  for (const secret of [password, cookie.value, hash.slice('#key='.length)]) assert.ok(!sent.includes(secret), secret);
} finally {
  await browser.close();
}
