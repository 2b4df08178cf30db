// An administrator's work in the web console, behind nginx and without a shell, while primaries are killed.
// The tests are the steps of one story, so each needs those before it. Once the account exists,
// only the harness runs tandemqctl, to wait for the pair to be in sync.
import assert from 'node:assert/strict';
import { statSync } from 'node:fs';
import { after, before, test } from 'node:test';
import { Browser, Pair, choose, debian, until, visit } from './pair.mjs';

const mqtt = debian('mqtt');
const PASSWORD = 'the password of anna';
const TOPIC = 'hall/press-7';
let pair;
let browser;
let page;
let device;
let devicePassword;

const press = (within, name) => within.getByRole('button', { name, exact: true }).click();
const dialog = (name) => page.getByRole('dialog', { name, exact: true });
const field = (within, label) => within.getByLabel(label, { exact: true });
const editor = () => page.getByRole('textbox', { name: 'Access rules' });
const publish = (topic, payload) => new Promise((resolve, reject) => {
  device.publish(topic, payload, { qos: 1 }, (error) => (error ? reject(error) : resolve()));
});

async function connectDevice() {
  device?.end(true);
  device = mqtt.connect({ host: '127.0.0.1', port: (await pair.serving()).port, clientId: 'press-7',
    protocolVersion: 5, reconnectPeriod: 0, username: 'press', password: devicePassword });
  await new Promise((resolve, reject) => { device.once('connect', resolve).on('error', reject); });
}

// Returns the killed node when the page says that the other one serves.
async function killPrimary() {
  await pair.inSync();
  const dying = await pair.serving();
  await dying.end('SIGKILL');
  const other = pair.nodes.find((node) => node !== dying);
  await page.getByRole('status').getByText(`${other.name} serves the clients`).first().waitFor();
  return dying;
}

// Checks the diff in the dialog with this title, and saves it.
async function approve(title, change, submit) {
  await dialog(title).getByRole('group', { name: 'Changes' }).getByText(change).waitFor();
  await press(dialog(title), submit);
  await dialog(title).waitFor({ state: 'detached' });
}

// Runs a command behind the page's back, with its cookie.
async function elsewhere(command, args) {
  const response = await page.request.post(`${pair.url}v1/${command}`,
    { data: args, headers: { 'X-Tandemq': '1', Connection: 'close' } });
  assert.ok(response.ok(), await response.text());
  return response.text();
}

before(async () => {
  [pair, browser] = await Promise.all([Pair.start(), Browser.start()]);
  pair.leader().ctlWithInput(`${PASSWORD}\n`, 'admin', 'add', 'anna', '--role=admin');
  await pair.addProxy();
  page = await browser.open(pair.url, { reducedMotion: 'reduce' });
});
after(async () => {
  device?.end(true);
  await browser?.stop();
  await pair?.stop();
});

test('an admin signs in and adds a user', async () => {
  await field(page, 'Account').fill('anna');
  await field(page, 'Password').fill(PASSWORD);
  await press(page, 'Sign in');
  await choose(page, 'Users');
  await press(page, 'Add user');
  await field(dialog('Add a user'), 'User name').fill('press');
  await press(dialog('Add a user'), 'Review');
  await approve('Add press', 'added press', 'Add user');
  devicePassword = await dialog('The password of press').getByText(/^[0-9a-f]{32}$/).textContent();
  await press(dialog('The password of press'), 'Done');
  await page.getByRole('cell', { name: 'press', exact: true }).waitFor();
});

test('the login and the draft of a rule survive the death of the primary', async () => {
  await choose(page, 'Access rules');
  await press(page, 'Add rule');
  await field(dialog('Add a rule'), 'User').fill('press');
  await field(dialog('Add a rule'), 'Topic').fill('hall/#');
  await press(dialog('Add a rule'), 'Add to the draft');
  await page.getByText('Not saved', { exact: true }).waitFor();
  const killed = await killPrimary();
  await press(page, 'Review and save');
  await approve('Review the new rules', 'topic readwrite hall/#', 'Save rules');
  await killed.start();
  await connectDevice();
  await publish(TOPIC, '{}');
  await assert.rejects(publish('office/door', 'open'), /Not authorized/);
});

test('a value is found in the tree and plotted, and the plot continues after a failover', async () => {
  const plot = (range) => page.getByRole('img', { name: `oil.celsius over time, ${range}` });
  // Publishes repeatedly, because the page sees only what arrives while its stream is open.
  const publishUntil = (celsius, shown) => until(async () => {
    await publish(TOPIC, JSON.stringify({ oil: { celsius } }));
    return shown.isVisible();
  }, `${shown} to appear`);
  await choose(page, 'Topics');
  const hall = page.getByRole('treeitem', { name: /^hall/ });
  await publishUntil(41.5, hall);
  await hall.click();
  const leaf = page.getByRole('treeitem', { name: /^press-7.*41\.5/ });
  await publishUntil(41.5, leaf);
  await leaf.click();
  await page.getByRole('button', { name: '41.5', exact: true }).click();
  await publishUntil(42.5, plot('from 41.5 to 42.5'));
  await until(() => page.streams.size === 1, 'the status, the tree and the topic to share a connection');

  const killed = await killPrimary();
  await connectDevice();
  await publishUntil(43.5, plot('from 41.5 to 43.5'));
  await killed.start();
});

test('the metrics of a Sparkplug payload are shown with all their digits', async () => {
  const payload = Buffer.from('12100a016e200858ffffffffffffffffff01', 'hex');  // n is the largest UInt64.
  await elsewhere('publish', { topic: 'spBv1.0/plant/NDATA/oven', payload_base64: payload.toString('base64'), retain: true });
  await visit(page, '#/topics/spBv1.0/plant/NDATA/oven');
  await page.getByRole('group', { name: 'Payload' }).getByText('n: 18446744073709551615').waitFor();
});

test('a save that meets the change of someone else is reviewed again, and keeps that change', async () => {
  await choose(page, 'Access rules');
  const saved = await editor().inputValue();
  await editor().fill(`${saved}topic reed x\n`);
  await page.getByRole('button', { name: `Line ${saved.split('\n').length}` }).first().waitFor();
  await editor().fill(`${saved}pattern read mine\n`);
  await press(page, 'Review and save');
  const review = dialog('Review the new rules');
  await review.getByText('pattern read mine').waitFor();
  await elsewhere('acl/set', { rules: saved.replace('readwrite hall', 'write hall') });
  await press(review, 'Save rules');
  await review.getByText('Someone else has changed the configuration').waitFor();
  await approve('Review the new rules', 'pattern read mine', 'Save rules');
  const { rules } = JSON.parse(await elsewhere('acl/show', {}));
  assert.equal(rules, `${saved.replace('readwrite hall', 'write hall')}pattern read mine\n`);
});

test('a new password does not bring back a user whom someone else has deleted', async () => {
  await elsewhere('passwd/generate', { user: ['guest'] });
  await choose(page, 'Users');
  await press(page, 'New password for guest');
  await elsewhere('passwd/delete', { user: 'guest' });
  await press(dialog('A new password for guest'), 'Review');
  await page.getByText('Someone else has changed this user').waitFor();
  await press(dialog('A new password for guest'), 'Cancel');
});

test('a setting is changed and rolled back', async () => {
  const { version } = JSON.parse(await elsewhere('config/version', {}));
  await choose(page, 'Settings');
  await page.getByRole('searchbox', { name: 'Search all settings' }).fill('auth.max_failures');
  await press(page, 'Edit auth.max_failures');
  await field(page, 'New value').fill('77');
  await press(page, 'Review');
  await approve('Change auth.max_failures', '77', 'Save');
  await page.getByRole('link', { name: 'History' }).click();
  await page.getByRole('cell', { name: 'anna, console' }).first().waitFor();
  await press(page, `Roll back to version ${version}`);
  await approve(`Roll back to version ${version}`, '77', 'Roll back');
});

test('harm that arises during a review is shown, and needs a second confirmation', async () => {
  const key = 'limits.max_retained_messages';
  await choose(page, 'Settings');
  await page.getByRole('searchbox', { name: 'Search all settings' }).fill(key);
  await press(page, `Edit ${key}`);
  await field(page, 'New value').fill('3');
  await press(page, 'Review');
  await dialog(`Change ${key}`).waitFor();
  for (const topic of 'abcd') await elsewhere('publish', { topic, payload: 'on', retain: true });
  const version = await elsewhere('config/version', {});
  await press(dialog(`Change ${key}`), 'Save');
  await dialog(`Change ${key}`).getByText(/too low for \d retained messages/).waitFor();
  assert.equal(await elsewhere('config/version', {}), version);
  await approve(`Change ${key}`, `${key} = 3`, 'Save');
  assert.notEqual(await elsewhere('config/version', {}), version);
});

test('an import says what to do about a user that exists', async () => {
  await choose(page, 'Users');
  await press(page, 'Import');
  await field(dialog('Import users'), 'Password file').fill('press:another password');
  await press(dialog('Import users'), 'Review');
  await page.getByText('tick the box below').waitFor();
  await page.getByRole('checkbox', { name: 'Replace the passwords' }).check();
  await press(dialog('Import users'), 'Review');
  await approve('Import these users', 'new password for press', 'Import');
});

test('an API token is shown once, and works until it is revoked', async () => {
  await choose(page, 'Accounts');
  await press(page, 'Create token');
  await field(dialog('Create an API token'), 'Name').fill('script');
  await field(dialog('Create an API token'), 'Your own password').fill(PASSWORD);
  await press(dialog('Create an API token'), 'Review');
  await approve('Create script', 'script (viewer)', 'Create token');
  const token = await dialog('Your new API token').getByText(/^tmq_/).textContent();
  const statusOfRequest = async () => (await fetch(`${pair.url}v1/session`,
    { headers: { Authorization: `Bearer ${token}` } })).status;
  await press(dialog('Your new API token'), 'Done');
  assert.equal(await statusOfRequest(), 200);
  await press(page, 'Revoke script');
  await approve('Revoke script', 'revoked', 'Revoke token');
  assert.equal(await statusOfRequest(), 401);
});

test('a backup is downloaded', async () => {
  await choose(page, 'Backups');
  await press(page, 'Download a backup');
  await field(dialog('Download a backup'), 'Your password').fill(PASSWORD);
  const [download] = await Promise.all([page.waitForEvent('download'), press(dialog('Download a backup'), 'Download')]);
  assert.ok(statSync(await download.path()).size > 0);
  await page.getByText('has been sent').waitFor();
  assert.deepEqual(page.mistakes, []);
});
