// A real pair, the address that leads to the node that serves, as the virtual IP address does, and a
// browser that looks at it there.
import { execFileSync, spawn } from 'node:child_process';
import { randomBytes } from 'node:crypto';
import { appendFileSync, copyFileSync, mkdtempSync, openSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import Module, { createRequire } from 'node:module';
import net from 'node:net';
import os from 'node:os';
import path from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';

const ROOT = new URL('../../../', import.meta.url).pathname;
export const tool = createRequire(`${ROOT}src/admin/console/`);
process.env.NODE_PATH = '/usr/share/nodejs';  // MQTT.js as a package of Debian.
Module._initPaths();
export const debian = createRequire(import.meta.url);
const LIVE_ROUTE = /\/v1\/(streams|watch|subscribe|trace\/start|topics\/(watch|values|follow))$/;
const TIMEOUT_MS = 60_000;  // As in tests/e2e/support/wait.py.
// tests/e2e/support/browser.py gives the ports of its worker and the strict profile.
export const given = JSON.parse(process.env.TANDEMQ_GIVEN ?? '{"options": []}');

export async function until(condition, what) {
  for (const end = Date.now() + TIMEOUT_MS; Date.now() < end; await sleep(60)) {
    const value = await condition();
    if (value) return value;
  }
  throw new Error(`waited for ${what}`);
}

export async function listen(server) {
  await new Promise((resolve) => { server.listen(0, '127.0.0.1', resolve); });
  return server.address().port;
}

// Returns different free ports: all are held until the last one is found.
export async function freePorts(count) {
  const servers = Array.from({ length: count }, () => net.createServer());
  const ports = await Promise.all(servers.map(listen));
  await Promise.all(servers.map((server) => new Promise((resolve) => { server.close(resolve); })));
  return ports;
}

export class Node {
  constructor(directory, name, ports, options) {
    Object.assign(this, { name, directory: path.join(directory, name), port: ports.mqtt, http: ports.http });
    this.socket = path.join(directory, `${name}.sock`);
    this.log = path.join(directory, `${name}.log`);
    this.words = [`--node.id=${name}`, `--data.dir=${this.directory}`, `--admin.socket=${this.socket}`,
      `--listener=mqtt://127.0.0.1:${ports.mqtt}`, `--admin.http=${Pair.consoleAt(ports.http)}`,
      `--audit.destination=${path.join(directory, `${name}.audit`)}`, ...options];
  }

  async start() {
    const log = openSync(this.log, 'a');
    const [program, ...words] = [...Pair.wrapper, `${ROOT}build/release/tandemqd`, ...this.words];
    this.process = spawn(program, words, { stdio: ['ignore', log, log] });
    this.isDead = false;
    await until(() => this.answers('status'), `${this.name} to start`);
  }

  ctl(...words) { return this.ctlWithInput('', ...words); }

  ctlWithInput(input, ...words) {
    return execFileSync(`${ROOT}build/release/tandemqctl`, [`--socket=${this.socket}`, ...words],
      { encoding: 'utf8', input, stdio: [input ? 'pipe' : 'ignore', 'pipe', 'pipe'] });
  }

  answers(...words) {
    try { return this.ctl(...words); } catch { return null; }
  }

  status() { return JSON.parse(this.answers('--json', 'status') ?? 'null'); }
  audit() { return readFileSync(path.join(this.directory, `../${this.name}.audit`), 'utf8'); }

  end(signal) {
    this.isDead = true;
    const ended = new Promise((resolve) => { this.process.once('exit', resolve); });
    this.process.kill(signal);
    return ended;
  }
}

export class Pair {
  static wrapper = [];  // A program that runs the daemons, with its arguments.
  static consoleAt = (port) => `127.0.0.1:${port}`;  // Returns the value of admin.http.

  // An option is a string, or a function of the node's name.
  static async start(...options) {
    const pair = new Pair();
    pair.directory = mkdtempSync(path.join(os.tmpdir(), 'tandemq-console-'));
    const secret = path.join(pair.directory, 'secret');
    writeFileSync(secret, randomBytes(32).toString('hex'), { mode: 0o600 });
    const [a, b, ...ports] = given.ports ?? await freePorts(6);
    const make = (name, own, other) => new Node(pair.directory, name,
      { mqtt: ports.pop(), http: ports.pop() }, [`--replication.listen=127.0.0.1:${own}`,
        `--replication.peer=127.0.0.1:${other}`, `--replication.secret_file=${secret}`,
        ...given.options, ...options.map((option) => (option.call ? option(name) : option))]);
    pair.nodes = [make('a', a, b), make('b', b, a)];
    await Promise.all(pair.nodes.map((node) => node.start()));
    pair.nodes[0].ctl('promote');
    await pair.inSync();
    await pair.openAddress();
    return pair;
  }

  // The standby learns it after the primary, and does not take over before.
  inSync() {
    return until(() => this.nodes.every((node) => node.status()?.peer?.in_sync),
      'both nodes to be in sync');
  }

  // Where the virtual IP address leads. Without a primary each node answers at its own.
  async serving() {
    const alive = this.nodes.filter((node) => !node.isDead);
    const serve = await Promise.all(alive.map((node) => fetch(
      `http://127.0.0.1:${node.http}/health/primary`).then((answer) => answer.ok, () => false)));
    return alive[Math.max(serve.indexOf(true), 0)];
  }

  leader() { return this.nodes.find((node) => !node.isDead && node.status()?.role === 'primary'); }

  // A node that is dead says nothing, not even that its connections have ended.
  async openAddress() {
    this.sockets = new Set();
    this.address = net.createServer({ pauseOnConnect: true }, async (caller) => {
      // A browser opens connections ahead of need, and a node waits only 2 s for a request.
      caller.on('error', () => {});
      this.sockets.add(caller);
      // The node sees the caller's address, as it does at a virtual IP address.
      const localAddress = caller.remoteAddress === '127.0.0.1' ? undefined : caller.remoteAddress;
      await new Promise((resolve) => { caller.once('readable', resolve); });
      const node = await this.serving();
      const callee = net.connect({ port: node?.http ?? 1, host: '127.0.0.1', localAddress });
      for (const [from, to] of [[caller, callee], [callee, caller]]) {
        this.sockets.add(from);
        from.on('data', (bytes) => to.write(bytes));
        from.on('error', () => {});
        from.on('close', () => { this.sockets.delete(from); if (!node?.isDead) to.end(); });
      }
      caller.resume();
    });
    this.url = `http://127.0.0.1:${await listen(this.address)}/`;
  }

  // Moves `url` below a path of an nginx that has only `proxy_pass` and these server directives.
  async addProxy(directives = '') {
    const [port] = given.proxy ?? await freePorts(1);
    copyFileSync(`${ROOT}tests/e2e/console/nginx.conf`, path.join(this.directory, 'nginx.conf'));
    writeFileSync(path.join(this.directory, 'server.conf'),
      `listen 127.0.0.1:${port}; ${directives} location /mq/ { proxy_pass ${this.url}; }`);
    this.proxy = spawn('nginx', ['-p', this.directory, '-c', 'nginx.conf', '-e', 'nginx.log'],
      { stdio: 'ignore', env: { PATH: `${ROOT}build/tools/bin:${process.env.PATH}` } });
    this.url = `http://127.0.0.1:${port}/mq/`;
    await until(() => fetch(this.url).catch(() => null), 'nginx to listen');
  }

  // A link as `tandemqctl console` prints it, at that address.
  link(...words) {
    return this.url + this.leader().ctl('console', ...words).match(/#\S+/)[0];
  }

  async stop() {
    this.proxy?.kill('SIGKILL');
    this.address.close();
    for (const socket of this.sockets) socket.destroy();
    await Promise.all(this.nodes.filter((node) => !node.isDead).map((node) => node.end('SIGTERM')));
    rmSync(this.directory, { recursive: true });
  }
}

// Appends a complete response of the API to the file that test_console.py checks against openapi.json.
async function recordResponse(request) {
  const pathname = new URL(request.url()).pathname.replace(/^\/mq/, '');
  if (!given.responses || !pathname.startsWith('/v1/')) return;
  const response = await request.response().catch(() => null);
  const body = await response?.text().catch(() => null);  // The page may have closed.
  if (!body) return;
  appendFileSync(given.responses, `${JSON.stringify(
    [request.method(), pathname, response.status(), response.headers()['content-type'], body])}\n`);
}

// A page that fails on any error of its own, and on any request that leaves its origin.
export class Browser {
  static async start() {
    const browser = new Browser();
    // The sandbox needs user namespaces, which a container may lack. Only our own page is opened.
    browser.chromium = await tool('playwright-core').chromium.launch({
      executablePath: `${ROOT}build/tools/bin/chromium`, chromiumSandbox: false, args: ['--disable-gpu'] });
    return browser;
  }

  async open(url, options = {}) {
    const page = await this.newPage(options);
    await page.goto(url);
    return page;
  }

  async newPage(options = {}) {
    const page = await this.chromium.newPage({ viewport: { width: 1280, height: 800 }, ...options });
    page.setDefaultTimeout(TIMEOUT_MS);
    page.mistakes = [];
    page.on('pageerror', (error) => page.mistakes.push(String(error)));
    page.on('console', (line) => {
      const isExpected = line.text().startsWith('Failed to load resource');  // Of a dead node.
      if (line.type() === 'error' && !isExpected) page.mistakes.push(line.text());
    });
    page.on('request', (request) => {
      if (!/^(data:|http:\/\/127\.0\.0\.1:)/.test(request.url())) page.mistakes.push(request.url());
    });
    page.on('requestfinished', recordResponse);
    page.pending = new Set();  // The requests without a response.
    page.on('request', (request) => page.pending.add(request));
    page.on('response', (response) => page.pending.delete(response.request()));
    page.on('requestfailed', (request) => page.pending.delete(request));
    page.streams = new Set();  // The open requests of live commands.
    page.on('request', (request) => LIVE_ROUTE.test(request.url()) && page.streams.add(request));
    for (const end of ['requestfinished', 'requestfailed']) page.on(end, (request) => page.streams.delete(request));
    return page;
  }

  stop() { return this.chromium.close(); }
}

// Waits until the page has drawn the first response to each of its requests.
export async function settled(page) {
  const isDrawn = () => page.evaluate(async () => {
    for (let frame = 0; frame < 3; ++frame) await new Promise(requestAnimationFrame);
    return Boolean(document.querySelector('main h1')) && !document.querySelector('main .loading');
  });
  await until(async () => await isDrawn() && page.pending.size === 0, `${page.url()} to load`);
}

// Opens an address such as '#/devices'.
export async function visit(page, address) {
  await page.evaluate((hash) => { location.hash = hash; }, address);
  await settled(page);
}

// Clicks a page of the sidebar, such as 'Devices'.
export async function choose(page, title) {
  await page.getByRole('navigation', { name: 'Pages' }).getByRole('link', { name: title }).click();
  await settled(page);
}

// Visits each page of the navigation table, each of its tabs, and the addresses in `more`, and calls
// `onPage(address)` there. Only the pages that `isWanted` are visited.
export async function tour(page, more, onPage, isWanted = () => true) {
  const linksIn = (selector) => page.locator(`${selector} a`)
    .evaluateAll((links) => links.map((link) => link.getAttribute('href')));
  await page.locator('.sidebar').waitFor({ state: 'attached' });
  const addresses = new Set([...await linksIn('.sidebar'), ...more].filter(isWanted));
  for (const address of addresses) {
    await visit(page, address);
    for (const tab of await linksIn('main .tabs')) addresses.add(tab);
    await onPage(address);
  }
}

// Returns what axe-core finds with these rules, or with all, and a page that is wider than its window.
export async function accessibilityFaults(page, rules, within = 'html') {
  if (!await page.evaluate(() => Boolean(window.axe))) await page.evaluate(tool('axe-core').source);
  return page.evaluate(async ([context, runOnly]) => {
    const { violations } = await window.axe.run(context, { resultTypes: ['violations'], ...(runOnly && { runOnly }) });
    const faults = violations.map(({ id, nodes }) => `${id}: ${nodes[0].html.slice(0, 200)}`);
    return document.documentElement.scrollWidth > innerWidth ? [...faults, 'too wide'] : faults;
  }, [within, rules]);
}
