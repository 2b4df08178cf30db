// The console guide's single sign-on with oauth2-proxy and npm's oidc-provider.
// tests/e2e/long/test_oauth2_proxy.py runs this file. Each test needs those before it.
import assert from 'node:assert/strict';
import { execFileSync, spawn } from 'node:child_process';
import { randomBytes } from 'node:crypto';
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import http from 'node:http';
import os from 'node:os';
import { after, before, test } from 'node:test';
import Provider from '../../../src/admin/console/node_modules/oidc-provider/lib/index.js';
import { Browser, Pair, choose, given, listen, until } from './pair.mjs';

const GROUPS = { anna: ['staff', 'mq-admins'], ben: ['Night shift', 'staff'], cleo: ['staff'] };
const ANNA = 'sso/anna@example.com';
const ADDRESS = `127.0.0.1:${given.proxy[0]}`;
const directory = mkdtempSync(`${os.tmpdir()}/tandemq-oauth2-proxy-`);
const provider = http.createServer();
let pair;
let proxy;
let browser;
let page;

// Writes the guide's code block that begins with `start` to a file, and returns the path.
function fromGuide(start, replacements) {
  let text = readFileSync(new URL('../../../docs/guides/console.md', import.meta.url), 'utf8')
    .split('```\n').find((block) => block.startsWith(start));
  for (const [example, actual] of Object.entries(replacements)) {
    assert.ok(text.includes(example), example);
    text = text.replaceAll(example, actual);
  }
  writeFileSync(`${directory}/${start}.conf`, text);
  return `${directory}/${start}.conf`;
}

// Returns the issuer. For the browser, localhost is a different site from the proxy's 127.0.0.1.
async function startProvider(secret) {
  const issuer = `http://localhost:${await listen(provider)}`;
  provider.on('request', new Provider(issuer, {
    clients: [{ client_id: 'tandemq-console', client_secret: secret,
      redirect_uris: [`https://${ADDRESS}/oauth2/callback`] }],
    claims: { email: ['email', 'email_verified'], profile: ['groups'] },
    conformIdTokenClaims: false,  // Puts the claims in the ID token.
    findAccount: (_, sub) => ({ accountId: sub,
      claims: () => ({ sub, email: `${sub}@example.com`, email_verified: true, groups: GROUPS[sub] }) }),
  }).callback());
  return issuer;
}

const press = (within, name) => within.getByRole('button', { name, exact: true }).click();
const request = (tab, route, options) => tab.evaluate(async (words) => {
  const response = await fetch(...words);
  return { ...await response.json(), status: response.status };
}, [`/v1/${route}`, options]);

async function signIn(name) {
  const tab = await browser.open(`https://${ADDRESS}/`, { ignoreHTTPSErrors: true, reducedMotion: 'reduce' });
  await tab.route(/fonts\.googleapis\.com/, (route) => route.abort());  // For the provider's pages.
  await press(tab, 'Sign in with OpenID Connect');
  await tab.locator('[name=login]').fill(name);
  await tab.locator('[name=password]').fill('any');
  await press(tab, 'Sign-in');
  await press(tab, 'Continue');
  await tab.waitForURL((url) => url.host === ADDRESS);
  return tab;
}

before(async () => {
  const [ssoSecret, clientSecret, cookieSecret] = [32, 32, 16].map((size) => randomBytes(size).toString('hex'));
  const [cert, key] = [`${directory}/tls.crt`, `${directory}/tls.key`];
  execFileSync('openssl', ['req', '-x509', '-newkey', 'rsa:2048', '-nodes', '-subj', '/CN=mq',
    '-addext', 'subjectAltName=IP:127.0.0.1', '-out', cert, '-keyout', key], { stdio: 'pipe' });
  writeFileSync(`${directory}/sso.secret`, `${ssoSecret}\n`, { mode: 0o600 });
  const settings = fromGuide('admin.sso_proxy', { '192.0.2.20': '127.0.0.1', '/etc/tandemq': directory });
  Pair.consoleAt = (port) => `https://127.0.0.1:${port}?cert=${cert}&key=${key}`;
  pair = await Pair.start(`--config=${settings}`);
  proxy = spawn('oauth2-proxy', ['--config', fromGuide('provider', {
    '":443"': `"${ADDRESS}"`,
    'https://login.example.com/realms/company': await startProvider(clientSecret),
    'mq.example.com': ADDRESS,
    '192.0.2.10:9883': new URL(pair.url).host,
    '/etc/oauth2-proxy': directory,
    'THE SECRET FROM YOUR PROVIDER': clientSecret,
    'THE OUTPUT OF openssl rand -hex 16': cookieSecret,
    'THE CONTENT OF sso.secret': ssoSecret,
  })], { stdio: ['ignore', 2, 2], env: { PATH: process.env.PATH, SSL_CERT_FILE: cert } });
  await until(() => fetch(`http://${ADDRESS}`).catch(() => null), 'oauth2-proxy to listen');
  browser = await Browser.start();
});
after(async () => {
  await browser?.stop();
  proxy?.kill('SIGKILL');
  provider.close();
  await pair?.stop();
  rmSync(directory, { recursive: true });
});

test('an admin signs in, and her change has her name in the audit trail', async () => {
  page = await signIn('anna');
  assert.deepEqual(await request(page, 'session'), { status: 200, user: ANNA, role: 'admin', account: false, sso: true });
  await choose(page, 'Accounts');
  await press(page, 'Create token');
  await page.getByRole('dialog', { name: 'Create an API token' }).getByLabel('Name', { exact: true }).fill('script');
  await press(page, 'Review');
  await press(page.getByRole('dialog', { name: 'Create script' }), 'Create token');
  await press(page, 'Done');
  await until(() => pair.nodes[0].audit().includes(`"author":"${ANNA}, console"`), 'the audit record');
});

test('a live view shows new values', async () => {
  await choose(page, 'Topics');
  for (const payload of ['ajar', 'locked']) {
    await until(() => {
      pair.nodes[0].ctl('publish', 'door', payload);
      return page.getByRole('treeitem', { name: new RegExp(`^door.*${payload}`) }).isVisible();
    }, `the value ${payload}`);
  }
});

const FORGED = { 'X-Forwarded-User': 'anna@example.com', 'X-Forwarded-Email': 'anna@example.com',
  'X-Forwarded-Groups': 'mq-admins', X_Forwarded_Groups: 'mq-admins', 'X-Tandemq': '1' };

test('the groups decide the role, and forged headers gain nothing', async () => {
  for (const [name, role] of [['ben', 'operator'], ['cleo', 'viewer'], ['guest']]) {
    const tab = await signIn(name);
    for (const headers of [{ 'X-Tandemq': '1' }, FORGED]) {
      const session = await request(tab, 'session', { headers });
      if (role) assert.deepEqual([session.user, session.role], [`sso/${name}@example.com`, role]);
      else assert.match(session.error.text, /lists no group of guest@example.com/);
      const options = { method: 'POST', headers, body: '{}' };
      assert.equal((await request(tab, 'status', options)).status, role ? 200 : 403);
      assert.equal((await request(tab, 'admin/list', options)).status, 403);
    }
    await tab.close();
  }
});

test('signing out ends the access', async () => {
  await press(page, `Account: ${ANNA}`);
  await press(page, 'Sign out');
  await page.getByRole('button', { name: 'Sign in with OpenID Connect' }).waitFor();
  assert.equal((await request(page, 'session', { headers: FORGED })).status, 401);
});
