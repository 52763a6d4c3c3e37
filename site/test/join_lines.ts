// Prints the lines that the Join page gives for each way to lend, as JSON. tests/system/website/website_join_test.py runs them.
//
//   node test/join_lines.ts BASE NAME PASSWORD
import { launch, open } from './browser.ts';

const [base, name, password] = process.argv.slice(2) as [string, string, string];
const browser = await launch();
const { page } = await open(browser, base, '', { width: 1280, height: 900, dark: false });
page.setDefaultTimeout(30_000);

async function join_line(way: RegExp, options: string[], engine = /Common models/): Promise<string | null> {
  await page.goto(`${base}/join`);
  await page.getByRole('radio', { name: way }).check();
  for (const option of options) await page.getByLabel(option).check();
  await page.getByRole('radio', { name: engine }).check();
  await page.getByLabel(/^Hours/).fill('Mon-Sun 0-24, Sat');
  await page.getByRole('button', { name: 'Create join command' }).click();
  return page.locator('.steps .command code', { hasText: 'MUSTER_TOKEN=' }).textContent();
}

try {
  await page.goto(`${base}/sign-in`);
  await page.getByLabel('Name or email').fill(name);
  await page.getByLabel('Password', { exact: true }).fill(password);
  await page.keyboard.press('Enter');
  await page.waitForURL((now) => now.pathname !== '/sign-in');
  console.log(JSON.stringify({
    docker: await join_line(/Docker/, []),
    docker_gpus: await join_line(/Docker/, ['Use this machine’s GPUs'], /Also GGUF files/),
    systemd: await join_line(/Linux binary/, ['Run in the background']),
    gpus: await join_line(/Linux binary/, ['Use this machine’s GPUs'], /Also GGUF files/),
  }));
} finally {
  await browser.close();
}
