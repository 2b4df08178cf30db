// What an operator sees in the web console, in Chromium, at a real pair.
import assert from 'node:assert/strict';
import { after, before, test } from 'node:test';
import { Browser, Pair, debian, given, tool, until } from './pair.mjs';

const mqtt = debian('mqtt');
const SHOTS = process.env.SHOTS;  // A directory; empty: no pictures.
const NASTY = '<img src=x onerror=alert(1)> "\'&\u202Eabc';
const clients = [];
let pair;
let browser;

async function client(id, options = {}) {
  const one = mqtt.connect({ host: '127.0.0.1', port: pair.leader().port, clientId: id, protocolVersion: 5,
    reconnectPeriod: 0, clean: false, properties: { sessionExpiryInterval: 3600 }, ...given.login,
    ...options });
  one.on('error', () => {});
  clients.push(one);
  await new Promise((resolve) => { one.once('connect', resolve); });
  return one;
}
const done = (one, act, ...words) => new Promise((resolve, reject) => {
  one[act](...words, (error, value) => (error ? reject(error) : resolve(value)));
});
const shoot = (page, name) => SHOTS && page.screenshot({ path: `${SHOTS}/${name}.png` });

before(async () => {
  [pair, browser] = await Promise.all([Pair.start(), Browser.start()]);
});
after(async () => {
  for (const one of clients) one.end(true);
  await browser?.stop();
  await pair?.stop();
});

test('what a client sends is text, and a click on it explains the client', async () => {
  const away = await client(NASTY);
  await done(away, 'subscribe', 'hall/#', { qos: 1 });
  await done(away, 'end', true);
  await until(() => pair.leader().status().connections === 0, 'the client to be away');
  const press = await client('press 4');
  const topic = `hall/${NASTY}`;
  await done(press, 'publish', topic, Buffer.from([0xff, 0xfe, 0]), { qos: 1 });
  await done(press, 'publish', `hall/${'x'.repeat(65_000)}`, '<b>21.5</b>', { qos: 1 });
  await done(press, 'publish', 'hall/long', NASTY.repeat(2000), { qos: 1 });

  const page = await browser.open(pair.link());
  await page.getByRole('link', { name: 'Queues' }).click();
  await page.getByRole('link', { name: '<img src=x onerror=' }).click();
  await page.getByText('3 messages wait').waitFor();
  await page.getByText('<b>21.5</b>').waitFor();
  await page.getByText('not text').waitFor();
  assert.equal(await page.locator('img, td b').count(), 0);
  assert.ok(await page.locator('body').evaluate((body) => body.scrollWidth <= innerWidth));
  await shoot(page, 'client');

  await page.getByRole('searchbox').fill('press 4');
  await page.keyboard.press('Enter');
  await page.getByRole('heading', { name: 'Live' }).waitFor();
  const beat = setInterval(() => press.publish('hall/3', '1'), 200);  // The trace begins soon.
  await page.locator('.part').last().getByText('PUBLISH in').first().waitFor();
  clearInterval(beat);
  assert.deepEqual(page.mistakes, []);
  await page.close();
});

test('a part of a name finds clients and topics, and headings sort them', async () => {
  const [, , saw] = await Promise.all(['lathe 1', 'lathe 10', 'saw'].map((id) => client(id)));
  await done(saw, 'subscribe', ['a', 'b'], { qos: 1 });
  const page = await browser.open(pair.link());
  const search = async (text) => {
    await page.getByRole('searchbox').fill(text);
    await page.keyboard.press('Enter');
  };
  const names = () => page.locator('tbody td:first-child').allTextContents();
  await search('LATHE');
  await page.getByRole('link', { name: 'lathe 10' }).waitFor();
  assert.equal((await names()).length, 2);
  await search('no such thing');
  await page.getByText('Nothing.').waitFor();

  await page.getByRole('link', { name: 'Clients' }).click();
  await page.getByRole('button', { name: 'CLIENT', exact: true }).click();
  await page.locator('th[aria-sort=descending]').waitFor();
  const sorted = await names();
  assert.deepEqual(sorted, [...sorted].sort((a, b) => a.localeCompare(b, 'en', { numeric: true })));
  await page.getByRole('button', { name: 'CLIENT', exact: true }).click();
  await page.locator('th[aria-sort=ascending]').waitFor();
  assert.deepEqual(await names(), sorted.reverse());
  await shoot(page, 'sorted');

  const beat = setInterval(() => saw.publish('cut', '1'), 50);
  await page.getByRole('link', { name: 'Load' }).click();
  await page.getByRole('button', { name: 'SHARE %' }).waitFor();
  await page.locator('tbody td:first-child').getByRole('link', { name: 'saw' }).click();
  clearInterval(beat);
  await page.getByRole('button', { name: 'Disconnect' }).waitFor();
  await page.goto(`${pair.url}#/client/nobody`);
  await page.getByText("'nobody'").first().waitFor();
  assert.equal(await page.locator('section').getByRole('button').count(), 0);
  assert.deepEqual(page.mistakes, []);
  await page.close();
});

test('what the doctor has found on both machines', async () => {
  // As `doctor` does when root runs it.
  const findings = JSON.stringify([{ state: 'warning', check: 'disk', finding: 'The disk is slow.' }]);
  for (const node of pair.nodes) node.ctl('findings', 'store', findings);
  const page = await browser.open(pair.link());  // Not before: ctl() blocks the page's address.
  await page.getByRole('link', { name: 'Doctor' }).click();
  for (const { name } of pair.nodes) {
    await page.getByRole('cell', { name, exact: true }).first().waitFor();
  }
  await shoot(page, 'doctor');
  assert.deepEqual(page.mistakes, []);
  await page.close();
});

test('a page that is hidden asks for nothing', async () => {
  const page = await browser.open(pair.link());
  await page.getByRole('heading', { name: 'takes over if it fails' }).waitFor();
  // The charts ask for the history and then for the status, also if the page is hidden in between.
  await page.waitForFunction(() => performance.getEntriesByType('resource')
    .some(({ name }) => name.endsWith('/v1/status')));
  const hide = (isHidden) => page.evaluate((value) => {
    Object.defineProperty(document, 'hidden', { configurable: true, get: () => value });
    document.dispatchEvent(new Event('visibilitychange'));
  }, isHidden);
  await hide(true);
  await page.waitForFunction(() => document.title === 'tandemq');
  let asked = 0;
  page.on('request', () => { ++asked; });
  await page.evaluate(() => new Promise((resolve) => { setTimeout(resolve, 6000); }));
  assert.equal(asked, 0);
  await hide(false);
  await page.waitForFunction(() => document.title.includes('takes over'));
  await until(() => asked > 0, 'a request');
  await page.close();
});

test('a switchover by the button', async () => {
  const page = await browser.open(pair.link());
  await page.getByRole('heading', { name: 'a serves the clients, b takes over if it fails' }).waitFor();
  await page.getByText(/At once if only the process dies, after [\d.]+ s if the machine does/).waitFor();
  await page.getByRole('button', { name: 'Switch over' }).click();
  await page.getByText('tandemqctl switchover').waitFor();
  await shoot(page, 'switchover');
  await page.getByRole('dialog').getByRole('button', { name: 'Switch over' }).click();
  await page.getByRole('heading', { name: 'b serves the clients, a takes over if it fails' }).waitFor();
  await until(() => /switchover/.test(pair.nodes[0].audit()), 'the command in the audit trail');
  assert.deepEqual(page.mistakes, []);
  await page.close();
});

test('the page goes on at the other node when the one that served it dies', async () => {
  await pair.inSync();
  const page = await browser.open(pair.link());
  const dying = pair.leader();
  const other = pair.nodes.find((node) => node !== dying);
  await page.getByRole('heading', { name: `${other.name} takes over` }).waitFor();
  await dying.end('SIGKILL');
  const title = page.getByRole('heading', { name: `${other.name} serves the clients, but ${dying.name} could not` });
  await title.waitFor();
  await page.getByText('The other node of the pair is not connected').waitFor();
  await client('press 5');
  await page.getByText(/the first client was back after [\d.]+ s/).waitFor();
  await shoot(page, 'no-standby');

  await other.end('SIGKILL');
  await page.getByRole('heading', { name: 'No node has responded since' }).waitFor();
  await shoot(page, 'silence');
  await Promise.all(pair.nodes.map((node) => node.start()));
  await page.getByRole('heading', { name: `${other.name} serves the clients, ${dying.name} takes over` }).waitFor();
  assert.deepEqual(page.mistakes, []);
  await page.close();
});

test('without a code there is nothing, and a viewer has no buttons', async () => {
  const link = pair.link();
  for (const url of [pair.url, `${pair.url}#WRONG`]) {
    const page = await browser.open(url);
    await page.getByText('tandemqctl console', { exact: true }).waitFor();
    assert.equal(await page.getByRole('navigation').count(), 0);
    await page.close();
  }
  const first = await browser.open(link);
  await first.getByRole('navigation').waitFor();
  const second = await browser.open(link, {});
  await second.getByRole('alert').waitFor();
  const viewer = await browser.open(pair.link('--read-only'));
  await viewer.getByRole('link', { name: 'Problems' }).waitFor();
  assert.equal(await viewer.locator('button:not(th button):not(details button)').count(), 0);
  assert.equal(await viewer.getByRole('link', { name: 'Settings' }).count(), 0);
  pair.leader().ctl('console', '--end-sessions');
  await viewer.getByRole('alert').waitFor();
  for (const page of [first, second, viewer]) await page.close();
});

test('it is accessible, by keyboard alone too, on small screens and in the dark', async () => {
  const page = await browser.open(pair.link());
  // After 3 s without a status the page fades and loses its button, so its clock stands still here.
  await page.evaluate(() => { const now = Date.now(); Date.now = () => now; });
  await page.getByRole('button', { name: 'Switch over' }).waitFor();
  for (const list of ['Clients', 'Queues', 'Problems']) {
    await page.getByRole('link', { name: list }).focus();
    await page.keyboard.press('Enter');
    await page.locator('[aria-current]', { hasText: list }).waitFor();
  }
  await page.getByRole('button', { name: 'Switch over' }).focus();
  await page.keyboard.press('Enter');
  await page.getByRole('dialog').waitFor();
  await page.keyboard.press('Escape');
  await page.getByRole('dialog').waitFor({ state: 'hidden' });

  await page.evaluate(tool('axe-core').source);
  for (const [width, colorScheme] of [[1280, 'light'], [1280, 'dark'], [390, 'dark'], [390, 'light']]) {
    await page.setViewportSize({ width, height: 800 });
    await page.emulateMedia({ colorScheme });
    const { violations } = await page.evaluate(() => window.axe.run());
    assert.deepEqual(violations.map(({ id, nodes }) => [id, nodes.map((node) => node.html)]), []);
    assert.ok(await page.evaluate(() => document.body.scrollWidth <= innerWidth), `${width}`);
    await shoot(page, `${width}-${colorScheme}`);
  }
  assert.deepEqual(page.mistakes, []);
  await page.close();
});
