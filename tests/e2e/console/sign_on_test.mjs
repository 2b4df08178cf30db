// Single sign-on through an nginx that checks passwords, and sends the headers of oauth2-proxy.
// The tests are the steps of one story, so each needs those before it.
import assert from 'node:assert/strict';
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import http from 'node:http';
import os from 'node:os';
import { after, before, test } from 'node:test';
import { Browser, Pair, choose, until } from './pair.mjs';

const PROXY = '127.0.0.7';  // The nodes and the browser connect from 127.0.0.1.
const SECRET = 'the-secret-of-the-proxy';
const ANNA = 'anna@example.com';
const HEADERS = { Authorization: `Basic ${btoa(`proxy:${SECRET}`)}`, 'X-Forwarded-User': ANNA,
  'X-Forwarded-Groups': 'staff,mq admins', 'X-Tandemq': '1' };
const directory = mkdtempSync(`${os.tmpdir()}/tandemq-sign-on-`);
let pair;
let browser;
let page;

const press = (name) => page.getByRole('button', { name, exact: true }).click();
const openAs = (username) => browser.open(pair.url,
  { httpCredentials: { username, password: 'password' }, reducedMotion: 'reduce' });
const writeGroups = (...rules) => writeFileSync(`${directory}/tandemq.conf`,
  rules.map((rule) => `admin.sso_group = ${rule}\n`).join(''));
const audited = (node, fields) => until(() => node.audit().split('\n').slice(0, -1).map((line) => JSON.parse(line))
  .some((line) => Object.entries(fields).every(([key, value]) => line[key] === value)), JSON.stringify(fields));

// Sends the proxy's headers past nginx. Returns the response, or the error of the connection.
const post = (port, route, { from = PROXY, headers, body = {} } = {}) => new Promise((resolve) => {
  http.request({ host: '127.0.0.1', port, path: `/v1/${route}`, method: 'POST', localAddress: from,
    agent: false, headers: { ...HEADERS, ...headers } }, (response) => resolve(response.resume()))
    .on('error', resolve).end(JSON.stringify(body));
});
const statusOf = async (...request) => (await post(...request)).statusCode;

before(async () => {
  writeFileSync(`${directory}/secret`, `${SECRET}\n`, { mode: 0o600 });
  writeFileSync(`${directory}/people`, [ANNA, 'ben', 'guest'].map((name) => `${name}:{PLAIN}password\n`).join(''));
  writeGroups('admin mq admins', 'viewer staff');
  [pair, browser] = await Promise.all([Pair.start(`--config=${directory}/tandemq.conf`, '--failover.relay=true',
    `--admin.sso_proxy=${PROXY}`, `--admin.sso_secret_file=${directory}/secret`), Browser.start()]);
  await pair.addProxy(`
    auth_basic company; auth_basic_user_file ${directory}/people;
    set $groups visitors;
    if ($remote_user = ${ANNA}) { set $groups "staff,mq admins"; }
    if ($remote_user = ben) { set $groups staff; }
    proxy_bind ${PROXY};
    proxy_set_header Authorization "${HEADERS.Authorization}";
    proxy_set_header X-Forwarded-User $remote_user;
    proxy_set_header X-Forwarded-Groups $groups;
    location = /oauth2/sign_out { return 200 "Signed out at the proxy"; }`);
});
after(async () => {
  await browser?.stop();
  await pair?.stop();
  rmSync(directory, { recursive: true });
});

test('an admin needs no account, and the audit trail has her name', async () => {
  page = await openAs(ANNA);
  await choose(page, 'Accounts');
  await press('Create token');
  await page.getByRole('dialog', { name: 'Create an API token' }).getByLabel('Name', { exact: true }).fill('script');
  await press('Review');
  await page.getByRole('dialog', { name: 'Create script' }).getByRole('button', { name: 'Create token' }).click();
  await press('Done');
  await audited(pair.nodes[0], { command: 'login', user: `sso/${ANNA}`, role: 'admin' });
  await audited(pair.nodes[0], { event: 'config_changed', author: `sso/${ANNA}, console` });
});

test('a person without a role is told why, and can still use an account', async () => {
  pair.leader().ctlWithInput('the password of ben\n', 'admin', 'add', 'ben', '--role=admin');
  const guest = await openAs('guest');
  await guest.getByText('admin.sso_group lists no group of guest').waitFor();
  await audited(pair.nodes[0], { command: 'login', user: 'sso/guest', result: 'failed' });
  await guest.getByLabel('Account', { exact: true }).fill('ben');
  await guest.getByLabel('Password', { exact: true }).fill('the password of ben');
  await guest.getByRole('button', { name: 'Sign in', exact: true }).click();
  await choose(guest, 'Accounts');
  await guest.getByText('(you)').waitFor();
  await guest.close();
});

test('a viewer gains nothing from his own headers, or from an account of the same name', async () => {
  const headers = { ...HEADERS, Authorization: `Basic ${btoa('ben:password')}` };
  assert.deepEqual(await (await fetch(`${pair.url}v1/session`, { headers })).json(),
    { user: 'sso/ben', role: 'viewer', account: false, sso: true });
  const body = JSON.stringify({ old: 'the password of ben', new: 'another long password' });
  for (const route of ['password', 'admin/list']) {
    assert.equal((await fetch(`${pair.url}v1/${route}`, { method: 'POST', headers, body })).status, 403);
  }
});

test('the same headers are refused from other addresses, through the standby and through its relay', async () => {
  const [primary, standby] = pair.nodes;
  const body = { topic: 'door', payload: 'open' };
  const headers = { 'X-Forwarded-For': PROXY, 'X-Real-IP': PROXY, Forwarded: `for=${PROXY}` };
  for (const node of pair.nodes) {
    for (const from of ['127.0.0.1', '127.0.0.6', '127.0.0.70']) {
      for (const route of ['publish', 'watch', 'streams']) {
        assert.equal(await statusOf(node.http, route, { from, headers, body }), 403);
      }
    }
  }
  await until(() => primary.answers('--json', 'problems')?.includes('is not in admin.sso_proxy'), 'the problem');
  await until(async () => {
    assert.notEqual(await statusOf(standby.port, 'publish', { body }), 200);
    const metrics = await (await fetch(`http://127.0.0.1:${standby.http}/metrics`)).text();
    return /relay_connections_total\S* [1-9]/.test(metrics);
  }, 'the relay to pass a request on');

  // The standby forwards the command of the real proxy, and that is the only one to arrive.
  assert.equal(await statusOf(standby.http, 'publish', { body }), 200);
  await audited(primary, { command: 'publish', forwarded_by: 'b', user: `sso/${ANNA}`, role: 'admin' });
  assert.equal(primary.audit().match(/"command":"publish"/g).length, 1);
});

test('the address of the proxy is not enough', async () => {
  const port = pair.nodes[0].http;
  for (const headers of [{ Authorization: 'Basic YTpi' }, { 'X-Tandemq': '0' }, { Origin: 'https://other.example' },
    { 'Sec-Fetch-Site': 'same-site' }, { 'X-Forwarded-User': ['ben', ANNA] },
    { 'X-Forwarded-Groups': ['mq admins', 'staff'] }]) {
    assert.equal(await statusOf(port, 'status', { headers }), 403, JSON.stringify(headers));
  }
  for (const route of ['renew', 'logout']) assert.equal(await statusOf(port, route), 409);
});

test('the page continues after a failover, and signs out at the proxy', async () => {
  await pair.inSync();
  await pair.nodes[0].end('SIGKILL');
  await page.getByRole('status').getByText('b serves the clients').first().waitFor();
  assert.deepEqual(page.mistakes, []);
  await press(`Account: sso/${ANNA}`);
  await press('Sign out');
  await page.getByText('Signed out at the proxy').waitFor();
});

test('a stream ends when its role is lowered, and when the proxy must be asked again', async () => {
  const node = pair.nodes[1];
  const lowered = await post(node.http, 'watch');
  assert.equal(lowered.statusCode, 200);
  writeGroups('viewer staff');
  node.ctl('config', 'reload');
  await until(() => lowered.complete, 'the stream of the admin to end');
  assert.equal(await statusOf(node.http, 'admin/list'), 403);

  node.ctl('config', 'set', 'auth.console_idle_timeout_s', '1');
  const streams = [await post(node.http, 'watch'), await post(node.http, 'streams', { body: [{ command: 'watch' }] })];
  assert.deepEqual(streams.map((stream) => stream.statusCode), [200, 200]);
  await until(() => streams.every((stream) => stream.complete), 'the streams to expire');
});
