// Prints the seconds from opening a link of `muster view` in a new browser until a run is listed. bench/view.py uses it.
//
//   node test/first_page.ts LINK
import { launch, open } from './browser.ts';

const [link] = process.argv.slice(2) as [string];
const browser = await launch();
const { page } = await open(browser, link, '', { width: 1280, height: 900, dark: false });
page.setDefaultTimeout(60_000);
await page.goto(link, { waitUntil: 'commit' });
await page.locator('main [data-row]').first().waitFor();
console.log((await page.evaluate(() => performance.now())) / 1000);
await browser.close();
