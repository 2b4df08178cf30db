// The page: who serves and who would take over, which never scrolls away; a day in charts; a list.
import { signal } from '@preact/signals';
import { html } from 'htm/preact';
import { render } from 'preact';
import {
  ask, commands, getCommands, logIn, primary, read, refused, session, whenVisible,
} from './api.js';
import { judge } from './judge.js';
import { Day, getDay } from './chart.js';
import { Act, Lists, Question, look, place } from './lists.js';
import { bytes, count, duration, moment } from './words.js';

const EACH_MS = 1000;  // The node sends its status so often.
const DRAW_EACH_MS = 20_000;
const TIMEOUT_MS = 2000;  // A dead machine does not say that it is dead.
const SLOW_MS = 5000;
const SOON_MS = 200;

const status = signal(null);
const answeredAt = signal(0);
const now = signal(Date.now());
let drawnAt = 0;
const day = signal([]);  // Samples, the newest last.

// What changes slowly. Nothing waits for it, for the node may die meanwhile.
async function draw() {
  if (place.value[1] || Date.now() - drawnAt < DRAW_EACH_MS) return;
  drawnAt = Date.now();
  const abort = AbortSignal.timeout(SLOW_MS);
  day.value = await getDay(day.value, abort).catch(() => day.value);
  const [all] = await ask('status', {}, abort).catch(() => []);
  if (all) status.value = { ...all, ...status.value, uptime_ms: all.uptime_ms };
}

function take(next) {
  answeredAt.value = now.value = Date.now();
  const isSame = `${next.node} ${next.term}` === primary.value;
  status.value = isSame ? { ...status.value, ...next } : next;
  primary.value = `${next.node} ${next.term}`;
  if (!isSame) drawnAt = 0;
  draw();
}

// One answer that does not end, with the status of each second: it ends when the node does.
async function watch() {
  if (document.hidden) {
    await whenVisible();
    answeredAt.value = now.value = Date.now();  // Nothing was asked meanwhile.
  }
  if (session.value) {
    const abort = new AbortController();
    const stop = () => abort.abort();
    let timer = setTimeout(stop, TIMEOUT_MS);
    const hide = () => document.hidden && stop();
    document.addEventListener('visibilitychange', hide);
    try {
      if (!commands.value.length) await getCommands(abort.signal);
      await read('watch', {}, (rows) => {
        clearTimeout(timer);
        timer = setTimeout(stop, TIMEOUT_MS);
        if (session.value) take(rows.at(-1));
        else stop();
      }, abort.signal);
    } catch {
      // The next try follows.
    }
    clearTimeout(timer);
    document.removeEventListener('visibilitychange', hide);
  }
  setTimeout(watch, SOON_MS);  // judge() says since when no node answers.
}

// A page that nobody sees asks for nothing, so its title must not say that all is well.
function tick() {
  if (document.hidden) document.title = 'tandemq';
  else now.value = Date.now();
}

// A link of 'tandemqctl console' ends with #CODE; the places of the page begin with #/.
async function enter() {
  const code = location.hash.slice(1);
  if (code.startsWith('/') || !code) return look();
  history.replaceState(null, '', '#/');
  look();
  refused.value = await logIn(code).then(() => '', (error) => error.message);
}

function Door() {
  const submit = (event) => {
    event.preventDefault();
    location.hash = event.target.elements.code.value.trim();
  };
  return html`<main class="door"><h1>tandemq</h1>
    ${refused.value && html`<p class="error" role="alert">${refused.value}</p>`}
    <p>To open this page, run on one of the two machines:</p>
    <p><code>tandemqctl console</code></p>
    <p>It prints a single-use link. Open it, or type the code at its end:</p>
    <form onSubmit=${submit}><input name="code" aria-label="Code" autocomplete="off" required />
      <button class="main">Open</button></form></main>`;
}

function Strip() {
  const { level, title, text, command } = judge(status.value, answeredAt.value, now.value);
  document.title = `${level === 'bad' ? '⚠ ' : ''}${title}`;
  return html`<header class=${`strip ${level}`}>
    <div role="status"><h1>${title}</h1>${text && html`<p>${text} ${command && html`<code>${command}</code>`}</p>`}</div>
    ${level === 'good' && html`<${Act} label="Switch over" name="switchover" />`}
  </header>`;
}

// What is good to know while all is well, each with its title.
function Facts() {
  const { node, role, version, uptime_ms: servesMs, vip, peer, failover, replication } = status.value;
  const last = failover?.last_takeover;
  const room = day.value.at(-1);
  const differ = peer?.different_settings;
  const [leader, follower] = role === 'primary' ? [node, peer?.node] : [peer?.node, node];
  const facts = [
    leader && [`${leader} serves`, role === 'primary' && servesMs ? `for ${duration(servesMs)}` : 'clients',
      [version && `version ${version}`, vip?.address].filter(Boolean).join(', ')],
    peer && (peer.connected
      ? [`${follower} is the standby`, peer.in_sync ? 'in sync' : replication.phase,
        `${count(replication.lag_records)} records behind`]
      : [peer.node || 'The other node', 'not connected', peer.address]),
    last && ['Last failover', moment(last.at),
      `the first client was back after ${(last.downtime_ms / 1000).toFixed(2)} s`],
    room && ['Disk and memory', `${bytes(room.disk_free_bytes)} free on the disk`, `${bytes(room.memory_bytes)} of memory in use`],
    differ && ['Settings differ between the nodes', differ.join(', '),
      'Make them the same in the files of both nodes.'],
  ].filter(Boolean);
  return html`<dl class="facts">${facts.map(([title, value, more]) => html`
    <div><dt>${title}</dt><dd>${value}</dd>${more && html`<dd class="soft">${more}</dd>`}</div>`)}</dl>`;
}

function Page() {
  if (!session.value) return html`<${Door} />`;
  if (!status.value) return html`<main class="door"><p role="status">Loading …</p></main>`;
  const isOld = now.value - answeredAt.value > TIMEOUT_MS + EACH_MS;
  return html`<${Strip} /><main class=${isOld && 'old'}>
      ${!place.value[1] && html`<${Facts} /><${Day} samples=${day.value} />`}
      <${Lists} /></main><${Question} />`;
}

addEventListener('hashchange', enter);
await enter();
render(html`<${Page} />`, document.body);
watch();
setInterval(tick, EACH_MS);
