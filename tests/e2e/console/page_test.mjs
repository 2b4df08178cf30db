// What an operator sees in the web console, in Chromium, at a real pair.
import assert from 'node:assert/strict';
import { readFileSync } from 'node:fs';
import { after, before, test } from 'node:test';
import { BRIDGE_PAGES, Office } from './office.mjs';
import {
  Browser, Node, Pair, accessibilityFaults, choose, debian, freePorts, given, settled, tour, until, visit,
} from './pair.mjs';

const mqtt = debian('mqtt');
const NASTY = '<img src=x onerror=alert(1)> "\'&%\u202Eabc';
const NASTY_PAGE = `#/devices/client/${encodeURIComponent(NASTY)}`;
const NASTY_TOPIC = `#/topics/hall/${encodeURIComponent(NASTY)}`;
const LOOKS = [{ width: 1280, height: 800, colorScheme: 'light' }, { width: 390, height: 800, colorScheme: 'dark' }];
const clients = [];
const office = new Office('<img src=x>');
let pair;
let browser;

async function client(id, options = {}) {
  const device = mqtt.connect({ host: '127.0.0.1', port: pair.leader().port, clientId: id, protocolVersion: 5,
    reconnectPeriod: 0, clean: false, properties: { sessionExpiryInterval: 3600 }, ...given.login,
    ...options });
  device.on('error', () => {});
  clients.push(device);
  await new Promise((resolve) => { device.once('connect', resolve); });
  return device;
}
const done = (device, act, ...words) => new Promise((resolve, reject) => {
  device[act](...words, (error, value) => (error ? reject(error) : resolve(value)));
});
const verdict = (page, text) => page.locator('.verdict', { hasText: text }).waitFor();
const press = (within, name) => within.getByRole('button', { name, exact: true }).click();

async function open(...words) {
  const page = await browser.open(pair.link(...words));
  await verdict(page, 'serves the clients');
  return page;
}

async function close(page) {
  assert.deepEqual(page.mistakes, []);
  await page.close();
}

// A device with a hostile name is offline, and hostile messages wait for it.
before(async () => {
  [pair, browser] = await Promise.all([Pair.start(await office.listener()), Browser.start()]);
  const away = await client(NASTY);
  await done(away, 'subscribe', 'hall/#', { qos: 1 });
  await done(away, 'end', true);
  await until(() => pair.leader().status().connections === 0, 'the client to be away');
  const sender = await client('press 4');
  await done(sender, 'publish', `hall/${NASTY}`, Buffer.from([0xff, 0xfe, 0]), { qos: 1, retain: true });
  await done(sender, 'publish', `hall/${'x'.repeat(65_000)}`, '<b>21.5</b>', { qos: 1 });
  await done(sender, 'publish', 'hall/long', NASTY.repeat(2000), { qos: 1 });
  await done(sender, 'publish', `spBv1.0/STATE/${NASTY}`, '{"online": true, "timestamp": 1}', { qos: 1 });
  // As `doctor` does when root runs it.
  for (const node of pair.nodes) node.ctl('doctor', 'submit', JSON.stringify({ kernel: `The kernel of ${node.name} is old.` }));
  await office.setUp(pair);
  pair.leader().ctl('config', 'set', 'auth.jwt_issuer', NASTY);
  pair.leader().ctlWithInput('not a secret\n', 'passwd', 'set', '<img src=x onerror=alert(1)>');
});
after(async () => {
  for (const device of clients) device.end(true);
  await browser?.stop();
  await pair?.stop();
  await office.stop();
});

test('every page is accessible, fits a phone, and shows hostile names as text', async () => {
  const page = await open();
  const faults = [];
  const visited = [];
  await tour(page, [NASTY_PAGE, NASTY_TOPIC, '#/timeline?kind=all', ...BRIDGE_PAGES], async (address) => {
    const within = visited.length === 0 ? 'html' : 'main';  // The frame is the same on every page.
    const found = await accessibilityFaults(page, undefined, within);
    // The next page begins in the look in which this one ends, which saves a layout.
    const { colorScheme, ...size } = LOOKS[(visited.length + 1) % 2];
    await page.setViewportSize(size);
    await page.emulateMedia({ colorScheme });
    await settled(page);
    found.push(...await accessibilityFaults(page, ['color-contrast'], within));
    if (await page.locator('img').count() > 0) found.push('a name became an element');
    if ((await page.locator('body').textContent()).includes('\u202E')) found.push('a name reverses the text');
    faults.push(...found.map((fault) => `${address} ${fault}`));
    visited.push(address);
  });
  assert.deepEqual(faults, []);
  assert.ok(['#/problems/drops', '#/timeline', '#/sinks', '#/settings/history', '#/accounts'].every((address) => visited.includes(address)), `${visited}`);
  await close(page);
});

test('the page of a device explains it, shows its queue, and purges it', async () => {
  const page = await open();
  await choose(page, 'Devices');
  await press(page, 'Offline');
  await page.getByRole('link', { name: 'press 4' }).waitFor({ state: 'detached' });
  await page.getByRole('link', { name: '<img src=x onerror=' }).click();
  await page.getByText('3 messages wait').waitFor();
  await press(page, 'Queue');
  await page.getByText('<b>21.5</b>').waitFor();
  await page.getByText('not text').waitFor();
  assert.deepEqual(await accessibilityFaults(page, ['color-contrast']), []);
  assert.equal(await page.getByRole('button', { name: 'Disconnect' }).count(), 0);
  await press(page, 'Purge queue');
  await press(page.getByRole('dialog'), 'Purge queue');
  await page.getByText('The queue is empty').waitFor();

  await visit(page, '#/devices/client/nobody');
  await page.getByText('No session to show').waitFor();
  assert.equal(await page.locator('.page-head').getByRole('button').count(), 0);
  await close(page);
});

// The listener of a shared certificate has a wildcard address, which only one node here can open.
test('a PKCS #12 file needs its passphrase, and says which clients it would lock out', async () => {
  const [mqttPort, http, tls] = await freePorts(3);
  const node = new Node(office.directory, 'lone', { mqtt: mqttPort, http },
    [`--listener=mqtts://0.0.0.0:${tls}?${office.files}`]);
  await node.start();
  try {
    const page = await browser.open(JSON.parse(node.ctl('--json', 'console')).url);
    await page.getByText(`mosquitto_pub -h 127.0.0.1 -p ${tls} --cafile`).waitFor();  // No device has connected.
    await choose(page, 'Certificates');
    await press(page, 'Upload certificate');
    await page.locator('input[accept*=".pfx"]').setInputFiles(office.pkcs12('www.example.com', 'sésame'));
    await page.getByLabel('Passphrase of new.pfx').fill('wrong');
    await press(page, 'Review');
    await page.getByRole('dialog').getByRole('alert').getByText(/pass ?phrase/).waitFor();
    await page.getByLabel('Passphrase of new.pfx').fill('sésame');
    await press(page, 'Review');
    await page.getByRole('dialog').getByRole('alert').getByText('mq.plant.example.com').waitFor();
    await press(page, 'Replace certificate');
    await page.getByRole('heading', { name: 'www.example.com' }).waitFor();
    await close(page);
  } finally {
    await node.end('SIGTERM');
  }
});

test('devices are searched, sorted and traced', async () => {
  const [, , saw] = await Promise.all(['lathe 2', 'lathe 10', 'saw'].map((id) => client(id)));
  const page = await open();
  const shows = (...names) => until(async () => `${await page.locator('tbody td:first-child').allTextContents()}` === `${names}`,
    `the list ${names}`);
  await choose(page, 'Devices');
  await page.getByRole('searchbox').fill('lathe');
  await shows('lathe 2', 'lathe 10');
  await page.getByRole('columnheader', { name: 'Device' }).getByRole('button').click();
  await shows('lathe 10', 'lathe 2');
  await page.getByRole('searchbox').fill('no such thing');
  await page.getByText('Nothing matches').waitFor();

  await page.getByRole('combobox').fill('SAW');
  await page.getByRole('option', { name: 'saw' }).waitFor();
  await page.keyboard.press('Enter');
  await page.getByRole('button', { name: 'Disconnect' }).waitFor();
  await press(page, 'Live trace');
  await page.getByText('Live', { exact: true }).waitFor();
  // The trace begins again if the node falls silent for a moment.
  await until(() => saw.publish('cut', '1') && page.getByRole('cell', { name: 'PUBLISH in' }).first().isVisible(), 'the packet');

  await visit(page, '#/problems');
  await press(page, 'All');
  for (const { name } of pair.nodes) await page.getByText(`The kernel of ${name} is old`).waitFor();
  await close(page);
});

test('a problem links to its section of the runbook, and the sections link to each other', async () => {
  const page = await open();
  const heading = (name) => page.getByRole('heading', { name });
  await visit(page, '#/problems');
  await page.locator('.problems li', { hasText: 'The kernel of' }).getByRole('link', { name: 'Runbook' }).first().click();
  await heading('A safeguard is missing').waitFor();
  assert.equal(await heading('A failover would not work').count(), 0);
  await visit(page, '#/problems/runbook/failover');
  await page.getByRole('link', { name: 'restore the standby' }).click();
  await heading('A failover would not work').waitFor();
  await close(page);
});

test('a payload that is too large to show is downloaded whole', async () => {
  const camera = await client('camera');
  const picture = Buffer.alloc(300_000, 0xfe);
  await done(camera, 'publish', 'picture', picture, { qos: 1, retain: true });
  const page = await open();
  const files = [];
  page.on('download', (file) => files.push(file));
  await visit(page, '#/topics/picture');
  await press(page, 'Download the retained message');
  assert.ok(readFileSync(await (await until(() => files[0], 'the file')).path()).equals(picture));
  await close(page);
});

test('a page that is hidden asks for nothing', async () => {
  const page = await browser.newPage();
  await page.clock.install();
  await page.goto(pair.link());
  await verdict(page, 'takes over if it fails');
  await settled(page);
  const hide = (isHidden) => page.evaluate((value) => {
    Object.defineProperty(document, 'hidden', { configurable: true, get: () => value });
    document.dispatchEvent(new Event('visibilitychange'));
  }, isHidden);
  await hide(true);
  await until(async () => await page.title() === 'tandemq', 'a neutral title');
  await settled(page);
  await until(() => page.streams.size === 0, 'the stream to end');
  let asked = 0;
  page.on('request', () => { ++asked; });
  await page.clock.fastForward(60_000);
  await settled(page);
  assert.equal(asked, 0);
  await hide(false);
  await until(() => asked > 0, 'a request');
  await verdict(page, 'takes over if it fails');
  await close(page);
});

test('the keyboard reaches the content, the search, the theme and the menu of a phone', async () => {
  const page = await open();
  const hasFocus = (selector) => page.locator(`${selector}:focus`).waitFor();
  await page.keyboard.press('Tab');
  await hasFocus('.skip button');
  await page.keyboard.press('Enter');
  await hasFocus('main');
  await page.keyboard.press('/');
  await hasFocus('[role=combobox]');
  await page.getByRole('button', { name: /^Account/ }).press('Enter');
  await page.getByRole('button', { name: 'Dark' }).press('Enter');
  assert.deepEqual(await accessibilityFaults(page), []);
  await page.reload();
  await page.locator('html[data-theme=dark] .sidebar').waitFor();

  await page.setViewportSize({ width: 390, height: 800 });
  await page.getByRole('button', { name: 'Menu', exact: true }).press('Enter');
  await page.getByRole('dialog').getByRole('link', { name: 'Devices' }).press('Enter');
  await page.getByRole('heading', { name: 'Devices' }).waitFor();
  await hasFocus('main');
  await close(page);
});

test('a switchover by the button', async () => {
  const page = await open();
  await verdict(page, 'a serves the clients, b takes over if it fails');
  await page.getByText(/At once if only the process dies, after [\d.]+ s if the machine does/).waitFor();
  await press(page, 'Switch over');
  await page.getByRole('dialog').press('Escape');
  await page.getByRole('dialog').waitFor({ state: 'hidden' });
  await press(page, 'Switch over');
  await press(page.getByRole('dialog'), 'Switch over');
  await verdict(page, 'b serves the clients, a takes over if it fails');
  await page.locator('.node.serves', { hasText: 'Node b' }).waitFor();
  await until(() => /switchover/.test(pair.nodes[0].audit()), 'the command in the audit trail');
  await close(page);
});

test('the page goes on at the other node when the one that served it dies', async () => {
  await pair.inSync();
  const page = await open();
  const dying = pair.leader();
  const other = pair.nodes.find((node) => node !== dying);
  await verdict(page, `${other.name} takes over`);
  await dying.end('SIGKILL');
  await verdict(page, `${other.name} serves the clients, but ${dying.name} could not`);
  await page.locator('.node.bad', { hasText: 'Not connected' }).waitFor();
  await client('press 5');
  await page.locator('.pair-parts').getByText(/^No service for [\d.]+ s/).waitFor();
  assert.deepEqual(await accessibilityFaults(page, ['color-contrast']), []);

  await other.end('SIGKILL');
  await verdict(page, 'No node has responded since');
  assert.equal(await page.locator('.node.serves').count(), 0);
  await Promise.all(pair.nodes.map((node) => node.start()));
  await verdict(page, `${other.name} serves the clients, ${dying.name} takes over`);

  // The timeline has outlived both processes, and its address keeps the filter.
  await client('press 5');  // The first client ends the outage.
  await choose(page, 'Timeline');
  await page.getByRole('listitem').filter({ hasText: /was down too/ })
    .getByRole('link', { name: 'Outage report' }).first().click();
  await page.locator('.notice', { hasText: 'No service for' }).waitFor();
  await page.getByText('Devices before').waitFor();
  await page.goBack();
  await page.getByLabel('Kind').selectOption('Changes by people');
  await press(page, 'Show');
  await page.waitForURL(/kind=change/);
  await page.reload();
  await page.getByText('auth.jwt_issuer').first().waitFor();
  assert.equal(await page.getByRole('link', { name: 'Outage report' }).count(), 0);
  await close(page);
});

test('a link works once, a viewer changes nothing, and an ended session shows the login', async () => {
  const link = pair.link();
  const first = await browser.open(link);
  await verdict(first, 'serves the clients');
  await close(first);
  const page = await browser.open(link);
  await page.getByRole('alert').waitFor();
  assert.equal(await page.getByRole('navigation').count(), 0);
  assert.deepEqual(await accessibilityFaults(page), []);

  await press(page, 'Use a one-time link');
  await page.getByLabel('Link or code').fill(pair.link('--read-only'));
  await press(page, 'Sign in');
  await verdict(page, 'takes over');
  await settled(page);
  assert.equal(await page.getByRole('button', { name: 'Switch over' }).count(), 0);
  assert.equal(await page.getByRole('link', { name: 'Settings' }).count(), 0);
  await visit(page, '#/devices/client/saw');
  await page.getByRole('heading', { name: 'Details' }).waitFor();
  assert.equal(await page.locator('.page-head').getByRole('button').count(), 0);
  pair.leader().ctl('console', '--end-sessions');
  await page.getByText('Your session has ended').waitFor();
  await close(page);
});

test('an account signs in, changes its password, and signs out', async () => {
  pair.leader().ctlWithInput('first password\n', 'admin', 'add', 'anna', '--role=operator');
  const page = await browser.open(pair.url);
  const signIn = async (password) => {
    await page.getByLabel('Account', { exact: true }).fill('anna');
    await page.getByLabel('Password', { exact: true }).fill(password);
    await press(page, 'Sign in');
  };
  await signIn('first password');
  await press(page, 'Account: anna');
  await press(page, 'Change password');
  await page.getByLabel('Current password').fill('first password');
  await page.getByLabel('New password', { exact: true }).fill('second password');
  await page.getByLabel('Repeat the new password').fill('second password');
  await press(page.getByRole('dialog'), 'Change password');
  await page.getByText('Your password has been changed').waitFor();
  await press(page, 'Account: anna');
  await press(page, 'Sign out');
  await signIn('first password');
  await page.getByRole('alert').waitFor();
  await signIn('second password');
  await verdict(page, 'serves the clients');
  await close(page);
});

test('input renews the session, and a page that is left alone signs out', async () => {
  const page = await open();
  pair.leader().ctl('config', 'set', 'auth.console_idle_timeout_s', '2');
  // Only a renewal gives this session the new timeout, and the reload gives it to the streams.
  await Promise.all([page.waitForResponse('**/v1/renew'), page.keyboard.press('Shift')]);
  await page.reload();
  await page.getByRole('heading', { name: 'Sign in' }).waitFor();
  pair.leader().ctl('config', 'set', 'auth.console_idle_timeout_s', '1800');
  await close(page);
});
