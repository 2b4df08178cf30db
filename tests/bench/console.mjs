// The console's topic tree at a busy broker: 10,000 clients, 100,000 topics, 5,000 messages a second.
// Measures how soon a value appears, how long a click takes, and the broker's CPU time and memory.
// Run it by itself:
//   node tests/bench/console.mjs [--instructions]
// With --instructions the broker runs under callgrind, and only its instructions are measured.
import { execFile } from 'node:child_process';
import { readFileSync, readdirSync } from 'node:fs';
import { once } from 'node:events';
import net from 'node:net';
import { setTimeout as sleep } from 'node:timers/promises';
import { promisify } from 'node:util';
import { Browser, Pair, choose, debian } from '../e2e/console/pair.mjs';

const { generate } = debian('mqtt-packet');
const CLIENTS = 10_000;
const TOPICS = 100_000;
const PER_S = 5000;
const EACH_MS = 10;
const PART_S = 20;  // Each topic gets one message in this time.
const SETTLE_MS = 2000;
const CTL = new URL('../../build/release/tandemqctl', import.meta.url).pathname;
const CLICKS = 20;
const VALUES = 7;
const VALUE_MAX_MS = 2000;
const MEMORY_MAX_MB = 24;  // 16 for the topics, and the rest for requests and their threads.
const CLICK_MAX_MS = 100;
const CPU_MAX = 1.03;
const COUNTS = process.argv.includes('--instructions');

const median = (values) => [...values].sort((a, b) => a - b)[values.length >> 1];

// Connects, and discards everything that it receives.
function client(port, id, then = () => {}) {
  return new Promise((resolve, reject) => {
    const socket = net.connect(port, '127.0.0.1', () => socket.write(generate({ cmd: 'connect',
      protocolId: 'MQTT', protocolVersion: 4, clean: true, clientId: id, keepalive: 0 })));
    socket.once('data', () => { then(socket); socket.resume(); resolve(socket); });
    socket.once('error', reject);
  });
}

// Publishes from each client in turn, with one write for each message.
function publish(sockets) {
  let sent = 0;
  const since = Date.now();
  return setInterval(() => {
    for (const due = (Date.now() - since) * PER_S / 1000; sent < due; ++sent) {
      const at = sent % TOPICS;
      sockets[sent % CLIENTS].write(generate({ cmd: 'publish', topic: `plant/${at % 100}/${at}`,
        payload: String(sent), qos: 0, retain: sent < TOPICS }));
    }
  }, EACH_MS);
}

// Returns the CPU time of all threads, in seconds. Clock ticks of 10 ms would miss requests, which are shorter.
function cpuSeconds(pid) {
  const ns = readdirSync(`/proc/${pid}/task`).map((thread) => (
    Number(readFileSync(`/proc/${pid}/task/${thread}/schedstat`, 'latin1').split(' ')[0])));
  return ns.reduce((sum, threadNs) => sum + threadNs, 0) / 1e9;
}

const callgrind = (pid, ...words) => promisify(execFile)('callgrind_control', [...words, String(pid)]);

async function instructions(pid) {
  const ofThreads = (await callgrind(pid, '-e')).stdout.matchAll(/^\s*Th\s*\d+\s+([\d,]+)/gm);
  return [...ofThreads].reduce((sum, [, count]) => sum + Number(count.replaceAll(',', '')), 0);
}

// Instructions or microseconds of CPU for each message. Callgrind counts only meanwhile.
async function cost({ process: { pid }, socket }) {
  const look = async () => {
    const { stdout } = await promisify(execFile)(CTL, [`--socket=${socket}`, '--json', 'status']);
    return [COUNTS ? await instructions(pid) : cpuSeconds(pid) * 1e6, JSON.parse(stdout).received.qos0];
  };
  if (COUNTS) await callgrind(pid, '--instr=on');
  await sleep(SETTLE_MS);
  const [before, since] = await look();
  await sleep(PART_S * 1000);
  const [after, until] = await look();
  if (COUNTS) await callgrind(pid, '--instr=off');
  return (after - before) / (until - since);
}

const memoryMb = (pid) => /RssAnon:\s*(\d+)/.exec(readFileSync(`/proc/${pid}/status`, 'latin1'))[1] / 1024;

// Publishes to 2,000 topics of 64 KB and to a million short ones, and waits until the broker has them.
async function flood(socket, branch) {
  const send = async (topics) => {
    const packets = topics.map((topic) => generate({ cmd: 'publish', topic, payload: 'x'.repeat(100) }));
    if (!socket.write(Buffer.concat(packets))) await once(socket, 'drain');
  };
  for (let at = 0; at < 2000; ++at) await send([`${branch}/long/${at}`.padEnd(65_000, 'x')]);
  for (let at = 0; at < 1000; ++at) await send(Array.from({ length: 1000 }, (_, i) => `${branch}/${at}/${i}`));
  socket.write(generate({ cmd: 'publish', topic: branch, payload: '', qos: 1, messageId: 1 }));
  await once(socket, 'data');
}

// Scrolls the tree until a row is at its top.
const scrollTo = (page, level, name) => page.evaluate(async ([depth, text]) => {
  const tree = document.querySelector('[role=tree]');
  for (let top = 0; top < tree.scrollHeight; top += tree.clientHeight) {
    tree.scrollTop = top;
    for (let frame = 0; frame < 2; ++frame) await new Promise(requestAnimationFrame);
    const row = [...tree.querySelectorAll(`[aria-level="${depth}"]`)]
      .find((item) => item.querySelector('.tree-name')?.textContent === text);
    if (!row) continue;
    tree.scrollTop = row.offsetTop;
    return;
  }
  throw new Error(`The tree has no row ${text}.`);
}, [level, name]);

// Clicks a row of the tree, and returns the time until its children have appeared or disappeared.
const click = (page, level, name) => page.evaluate(([depth, text]) => new Promise((resolve) => {
  const rowsAt = (ariaLevel) => [...document.querySelectorAll(`[role=treeitem][aria-level="${ariaLevel}"]`)];
  const before = rowsAt(depth + 1).length;
  const row = rowsAt(depth).find((item) => item.querySelector('.tree-name')?.textContent === text);
  const since = performance.now();
  const look = () => (rowsAt(depth + 1).length !== before ? resolve(performance.now() - since) : requestAnimationFrame(look));
  row.click();
  look();
}), [level, name]);

// Returns the time from a PUBLISH until the tree shows its payload.
async function showValue(page, socket, topic, payload) {
  const since = performance.now();
  socket.write(generate({ cmd: 'publish', topic, payload }));
  await page.waitForFunction((text) => document.querySelector('[role=tree]').textContent.includes(text), payload);
  return performance.now() - since;
}

if (COUNTS) Pair.wrapper = ['valgrind', '--tool=callgrind', '--instr-atstart=no', '--callgrind-out-file=/dev/null'];
// Under callgrind the standby would take the primary for dead.
const pair = await Pair.start('--log.level=warn', '--limits.max_connections=11000', '--failover.policy=manual');
const browser = await Browser.start();
const leader = pair.leader();
const { port, process: { pid } } = leader;
const sockets = [];
for (let at = 0; at < CLIENTS; at += 100) {
  const names = Array.from({ length: 100 }, (_, i) => `press-${at + i}`);
  sockets.push(...await Promise.all(names.map((name) => client(port, name))));
}
sockets.push(await client(port, 'collector', (socket) => socket.write(generate({ cmd: 'subscribe',
  messageId: 1, subscriptions: [{ topic: 'plant/#', qos: 0 }] }))));
const probe = await client(port, 'probe');
if (!COUNTS) await flood(probe, 'unwatched');  // The buffers for a flood are then part of the baseline.
const timer = publish(sockets);
await sleep(TOPICS / PER_S * 1000);

// The broker counts topics for a minute after the page has closed, so the baseline comes first.
const closed = await cost(leader);
const memoryBefore = memoryMb(pid);
const page = await browser.open(pair.link());
await choose(page, 'Topics');
await page.getByRole('treeitem').filter({ hasText: 'plant' }).waitFor();
await click(page, 1, 'plant');
await scrollTo(page, 2, '7');
await click(page, 2, '7');  // Opens a branch of 1,000 topics, and follows its messages.
const filling = await cost(leader);  // Each topic is new to the broker in this round.
const open = await cost(leader);
const result = { unit: COUNTS ? 'instructions' : 'µs', closed, filling, open,
  ratio_filling: filling / closed, ratio: open / closed };
let isGood = result.ratio <= CPU_MAX;

if (!COUNTS) {
  const [values, clicks] = [[], []];
  for (let i = 0; i < VALUES; ++i) {
    await sleep(i * 1000 / VALUES);  // The broker reports once a second, so try each phase of that.
    values.push(await showValue(page, probe, 'plant/7/0', `value ${i} of the probe`));
  }
  for (let i = 0; i < CLICKS; ++i) {
    await scrollTo(page, 2, String(10 + i));
    await sleep(300);
    clicks.push(await click(page, 2, String(10 + i)));
    await click(page, 2, String(10 + i));  // Closes the branch again.
  }
  await scrollTo(page, 2, '7');
  const grown = memoryMb(pid) - memoryBefore;
  await flood(probe, 'watched');
  await page.getByText('Some topics are left out').waitFor();
  values.push(await showValue(page, probe, 'plant/7/00', 'a new topic after the flood'));
  Object.assign(result, { value_ms_most: Math.max(...values), click_ms: median(clicks),
    click_ms_most: Math.max(...clicks), memory_mb: grown, memory_mb_flooded: memoryMb(pid) - memoryBefore });
  // CPU time is too noisy for a limit of 3 %.
  isGood = result.value_ms_most <= VALUE_MAX_MS && result.click_ms <= CLICK_MAX_MS
    && result.memory_mb_flooded <= MEMORY_MAX_MB;
}
clearInterval(timer);
for (const socket of [...sockets, probe]) socket.destroy();
await browser.stop();
await pair.stop();

console.log(JSON.stringify({ ...result, page_errors: page.mistakes }, null, 1));
process.exitCode = isGood && page.mistakes.length === 0 ? 0 : 1;
