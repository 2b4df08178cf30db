// Follows README's "Try it" in one page that is never reloaded, and saves a screenshot of each step.
// test_console.py passes the link that `make run` printed, README's commands and the script's pid.
import assert from 'node:assert/strict';
import { execSync } from 'node:child_process';
import { Browser, choose, settled } from './pair.mjs';

const [link, commands, script] = process.argv.slice(2);
const browser = await Browser.start();
const page = await browser.open(link, { viewport: { width: 1280, height: 1100 } });
page.on('load', () => page.mistakes.push('The page was reloaded.'));

async function see(name, text) {
  await page.getByText(text).first().waitFor();
  await settled(page);
  await page.screenshot({ path: new URL(`../../../build/screenshots/${name}.png`, import.meta.url).pathname });
}

// Pauses the script meanwhile, so that the node stays down until even a slow browser has shown it.
async function failOver(from, to, paste) {
  process.kill(script, 'SIGSTOP');
  paste();
  await page.locator('.node.serves', { hasText: `Node ${to}` }).getByText('Serving for').waitFor();
  await page.getByText('5 clients', { exact: true }).waitFor();
  await see(`${from}-killed`, `Node ${to} serves the clients, but ${from} could not take over`);
  process.kill(script, 'SIGCONT');
  await see(`${from}-returned`, `Node ${to} serves the clients, ${from} takes over if it fails`);
}

for (const [title, text] of [['Devices', 'historian'], ['Topics', 'plant'], ['Sparkplug', 'gateway'],
  ['Overview', 'Node a serves the clients, b takes over if it fails']]) {
  await choose(page, title);
  await see(title.toLowerCase(), text);
}
await failOver('a', 'b', () => assert.match(String(execSync(commands, { timeout: 60_000 })), /temperature 21.5\n$/));
await failOver('b', 'a', () => execSync('kill -9 $(cat run/b.pid)'));
await page.getByRole('button', { name: 'Switch over' }).click();
await page.getByRole('dialog').getByRole('button', { name: 'Switch over' }).click();
await see('switched', 'Node b serves the clients, a takes over if it fails');
assert.deepEqual(page.mistakes, []);
await browser.stop();
