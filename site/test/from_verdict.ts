// A reader goes from a verdict to its answers, in the viewer and in a report. tests/system/website/website_answers_test.py makes the runs.
//
//   node test/from_verdict.ts LINK REPORT labels EXPERIMENT   five models, of which two miss all 30 tickets with the label "fraud"
//   node test/from_verdict.ts LINK REPORT images A B          two runs on six conversations, each with an image in an earlier turn
import assert from 'node:assert/strict';
import { axe, launch, open, overflow, settled } from './browser.ts';

const [link, report, mode, first, second] = process.argv.slice(2) as [string, string, string, string, string];
const browser = await launch();
const { page, complaints } = await open(browser, link, '', { width: 390, height: 844, dark: false });
page.setDefaultTimeout(30_000);

async function check_page(): Promise<void> {
  await settled(page);
  assert.deepEqual([await axe(page), await overflow(page)], [[], ''], page.url());
}

async function headline(): Promise<string[]> {
  const verdicts = page.getByRole('region', { name: 'Verdict' }).locator('p');
  const top = await verdicts.first().evaluate((verdict) => verdict.getBoundingClientRect().top + scrollY);
  assert.ok(top < 600, 'the verdict is at the top');
  return verdicts.allTextContents();
}

async function follow_label(): Promise<void> {
  await page.goto(`${link}experiments/${first}`);
  const task = page.getByLabel('Task of the summary');
  await page.getByText(/Worse than .*tuned and .*fourth/).waitFor();
  assert.equal(await page.getByRole('cell', { name: /^worse/ }).count(), 2, 'the table supports the verdict');
  await task.selectOption({ label: 'sums' });
  await page.getByRole('link', { name: /tuned$/ }).first().click();
  const verdict = await headline();
  assert.match(verdict[0]!, /tuned is worse/);
  await page.getByText('Their experiment has 5 models').waitFor();
  await page.goBack();
  assert.equal(await task.locator('option:checked').textContent(), 'sums');
  await page.goForward();

  await page.getByRole('link', { name: 'fraud', exact: true }).click();
  await page.getByText('30 in total').waitFor();
  assert.deepEqual(await headline(), verdict);
  await check_page();
  await page.getByRole('searchbox').fill('Ticket 88');
  await page.keyboard.press('Enter');
  await page.getByText('1 in total').waitFor();
  await page.reload();
  assert.deepEqual(await headline(), verdict);

  await page.goto(`${link}jobs/${new URL(page.url()).searchParams.get('b')!.replace('.', '/')}?task=tickets`);
  await page.getByRole('link', { name: 'billing', exact: true }).first().click();
  await page.getByRole('link', { name: /^Remove the filter/ }).waitFor();
  await page.locator('#list').getByText('Ticket 1', { exact: true }).waitFor({ state: 'detached' });
  assert.equal(await page.locator('#list [data-row]').count(), 30);
  await check_page();

  await page.goto(`file://${report}`);
  await task.selectOption({ label: 'tickets' });
  await page.getByRole('row', { name: /fraud/ }).first().getByRole('link').first().click();
  await page.getByRole('region', { name: 'Answers' }).getByRole('button', { name: 'All 30' }).waitFor();
  await check_page();

  assert.deepEqual(complaints, []);
  await page.goto(`${link}jobs/${'0'.repeat(16)}/1`);
  await page.getByText('is kept on this machine').waitFor();
  await page.goto(`${new URL(link).origin}/${'k'.repeat(43)}/`);
  await page.getByRole('heading', { name: 'This link does not open the viewer' }).waitFor();
}

async function see_images(): Promise<void> {
  const run = `${link}jobs/${first.replace('.', '/')}`;
  for (const [address, count] of [[run, 6], [`${link}compare?a=${first}&b=${second}`, 9], [`${run}/items/talks/1`, 1], [`file://${report}`, 6]] as const) {
    await page.goto(address);
    await check_page();
    assert.equal(await page.locator('main img:visible').count(), count, address);
  }
  assert.deepEqual(complaints, []);
}

try {
  await (mode === 'labels' ? follow_label() : see_images());
} finally {
  await browser.close();
}
