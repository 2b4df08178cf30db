// The lists, each of them a command of the table, drawn by its columns; the page of a client or a
// topic, which is several; and what changes something, after a question.
import { signal } from '@preact/signals';
import { html } from 'htm/preact';
import { useEffect, useRef, useState } from 'preact/hooks';
import { ask, commands, mayChange, primary, read, whenVisible } from './api.js';
import { cell, harmless, sentence } from './words.js';

const ROWS_MAX = 100;
const AGAIN_MS = 5000;
const ONCE = ['find'];  // It looks at all names.
const NAME_MAX = 100;  // Characters: a topic may have 65,535.
const CELL_MAX = 1000;

const LISTS = [
  ['Problems', 'problems'], ['Doctor', 'findings'], ['Clients', 'clients list'], ['Queues', 'queue list'],
  ['Drops', 'drops'], ['Load', 'clients top', { limit: 50 }], ['Topics', 'topics list'],
  ['Events', 'events'], ['Bridges', 'bridge list'], ['Sparkplug', 'sparkplug'],
  ['Settings', 'config show'],
];
// What the page of a client or a topic shows, and what can be done there.
const SUBJECTS = {
  client: {
    shows: [['Diagnosis and history', 'explain', (client) => ({ client })],
      ['Subscriptions', 'subscriptions list', (client) => ({ client })],
      ['Queued messages', 'queue peek', (client) => ({ client })],
      ['Live', 'trace start', (value) => ({ subject: 'client', value })]],
    known: ['sessions show', (client) => ({ client })],
    acts: [['Disconnect', 'clients kick', 'client', ({ connected }) => connected],
      ['Purge queue', 'queue purge', 'client', ({ queued }) => queued > 0],
      ['Delete session', 'sessions delete', 'client']],
  },
  topic: {
    shows: [['Subtopics', 'topics list', (branch) => ({ branch })],
      ['Publishers and subscribers', 'explain', (topic) => ({ topic })],
      ['Retained message', 'retained get', (topic) => ({ topic })],
      ['Live', 'subscribe', (topic) => ({ filter: [topic] })]],
    known: ['retained list', (filter) => ({ filter, limit: 1 })],
    acts: [['Delete retained message', 'retained delete', 'filter']],
  },
};

const find = (name) => commands.value.find((command) => command.name === name);
const linkTo = (...parts) => `#/${parts.map(encodeURIComponent).join('/')}`;

export const place = signal([]);
export function look() {
  place.value = location.hash.slice(2).split('/').map(decodeURIComponent);
}

export function commandLine({ name, arguments: known }, args) {
  const quote = (value) => {
    const text = harmless(`${value}`.replace(/[\\']/g, '\\$&'));  // As $'...' takes it.
    return /^[\w.:/@+-]+$/.test(text) ? text : `${text.includes('\\') ? '$' : ''}'${text}'`;
  };
  const words = known.filter((one) => args[one.name] != null).map(({ name: key, kind }) => {
    const option = `--${key.replaceAll('_', '-')}`;
    if (kind === 'flag') return option;
    if (kind === 'option') return `${option}=${quote(args[key])}`;
    return [args[key]].flat().map(quote).join(' ');
  });
  return ['tandemqctl', name, ...words].join(' ');
}

// --- what changes something

const question = signal(null);
const put = (command, args, label) => { question.value = { command, args, label }; };

export function Act({ label, name, args = {} }) {
  const command = mayChange() && find(name);
  return command && html`<button onClick=${() => put(command, args, label)}>${label}</button>`;
}

export function Question() {
  const dialog = useRef();
  const [said, setSaid] = useState(null);
  const asked = question.value;
  useEffect(() => { if (asked) { setSaid(null); dialog.current.showModal(); } }, [asked]);
  if (!asked) return null;
  const run = async () => {
    setSaid('…');
    setSaid(await ask(asked.command.name, asked.args).then(
      (rows) => html`<${Table} command=${asked.command} rows=${rows} />`, (error) => error.message));
  };
  const close = () => { question.value = null; };
  return html`<dialog ref=${dialog} aria-labelledby="question" onClose=${close}>
    <h2 id="question">${asked.label}?</h2>
    <p>${asked.command.description}</p>
    <p>The same in a terminal: <code>${commandLine(asked.command, asked.args)}</code></p>
    ${said && html`<div role="status">${said}</div>`}
    <form method="dialog">
      ${!said && html`<button type="button" class="main" onClick=${run}>${asked.label}</button>`}
      <button>${said ? 'Close' : 'Cancel'}</button>
    </form>
  </dialog>`;
}

// --- answers

// What the command answers, asked again and again; of one that never ends, the newest rows first.
function useAnswer(command, args) {
  const [answer, setAnswer] = useState({ rows: null });
  useEffect(() => {
    const abort = new AbortController();
    let timer;
    const take = (rows) => setAnswer(({ rows: old }) => (
      { rows: [...rows.reverse(), ...(old ?? [])].slice(0, ROWS_MAX) }));
    const load = async () => {
      await whenVisible();
      try {
        if (command.response === 'live') await read(command.name, args, take, abort.signal);
        else setAnswer({ rows: await ask(command.name, args, abort.signal) });
      } catch (error) {
        // The strip says when no node answers, which is a TypeError.
        if (!abort.signal.aborted && !(error instanceof TypeError)) {
          setAnswer((old) => ({ ...old, error: error.message }));
        }
      }
      if (!abort.signal.aborted && !ONCE.includes(command.name)) timer = setTimeout(load, AGAIN_MS);
    };
    load();
    return () => { clearTimeout(timer); abort.abort(); };
  }, [primary.value, command, JSON.stringify(args)]);
  return answer;
}

const NUMBERS = ['count', 'bytes', 'age', 'duration', 'seconds'];
const SUBJECTS_OF = { client: 'client', subject: 'client', topic: 'topic' };  // Columns.
const ADDRESS = /^\[?[\da-f]+[.:][\da-f.:\]]+$/i;  // A problem may have one instead of a client.
const SHORT = 30;  // Characters that stay on one line.

// What stands in a cell: a text, or a link to the page of a client or a topic.
function content(row, { key }, text) {
  const most = SUBJECTS_OF[key] ? NAME_MAX : CELL_MAX;
  const short = text.length > most ? `${text.slice(0, most)}…` : text;
  if (!SUBJECTS_OF[key] || !row[key] || ADDRESS.test(text)) return short;
  return html`<a href=${linkTo(SUBJECTS_OF[key], row[key])}>${short}</a>`;
}

const valueOf = (row, key) => key.split('.').reduce((part, name) => part?.[name], row);

// The largest number first, or the first name; the other way round after a second click.
function inOrder(rows, { key, isTurned }) {
  const sign = isTurned ? -1 : 1;
  return [...rows].sort((one, other) => {
    const [a, b] = [one, other].map((row) => valueOf(row, key));
    if (a == null || b == null) return (a == null) - (b == null);
    return sign * (typeof a === 'string' ? a.localeCompare(b, 'en', { numeric: true }) : b - a);
  });
}

// In a terminal the name of a client or a topic may be last, because it can be long.
function withNameFirst(columns, row) {
  const key = ['client', 'topic'].find((one) => row?.[one] && row[one] === row.name);
  if (!key || columns.at(-1).key !== 'name') return columns;
  return [{ ...columns.at(-1), key }, ...columns.slice(0, -1)];
}

// Sentences stand above the table, and what happened last is its first row. A column without a
// value is left out.
function Table({ command, rows, order, sort }) {
  const sentences = rows.filter((row) => row.note);
  let others = rows.filter((row) => !row.note);
  if (others.length > 1 && others[0].at < others.at(-1).at) others.reverse();
  if (order) others = inOrder(others, order);
  const texts = others.map((row) => command.columns.map((column) => cell(row, column)));
  const columns = withNameFirst(command.columns.map((column, at) => (
    { ...column, at, kind: [NUMBERS.includes(column.show) && 'number', column.minor > 1 && 'minor']
      .filter(Boolean).join(' ') })), others[0])
    .filter(({ at }) => texts.some((line) => line[at] !== '–'));
  const line = (row, place) => html`<tr class=${row.resolved && 'over'}>${columns.map((column) => {
    const text = texts[place][column.at];
    return html`<td data-title=${column.title}
      class=${text.length < SHORT ? `short ${column.kind}` : column.kind}>${content(row, column, text)}
      ${row.resolved && column === columns.at(-1) && ' (resolved)'}</td>`;
  })}</tr>`;
  return html`
    ${sentences.map((row) => html`<p class="sentence">${sentence(row.note)}</p>`)}
    ${others.length > 0 && (command.response === 'record'
    ? html`<dl>${columns.map((column) => html`<dt>${column.title}</dt>
        <dd>${content(others[0], column, texts[0][column.at])}</dd>`)}</dl>`
    : html`<div class="table"><table>
        <thead><tr>${columns.map(({ key, kind, title }) => html`
          <th scope="col" class=${kind} aria-sort=${sortOf(order, key)}>
            ${sort?.may(key) ? html`<button onClick=${() => sort.by(key)}>${title}</button>` : title}
          </th>`)}</tr></thead>
        <tbody>${others.map(line)}</tbody></table></div>`)}`;
}

const sortOf = (order, key) => (order?.key !== key ? null : order.isTurned ? 'ascending' : 'descending');

// Of a list that is not complete only the broker knows the largest.
function Answer({ command, args, sorts, take }) {
  const [order, setOrder] = useState(null);
  const orders = command.arguments.find((one) => one.name === 'sort')?.allowed ?? [];
  const byBroker = orders.includes(order?.key) ? { sort: order.key } : {};
  const { rows, error } = useAnswer(command, { ...args, ...byBroker });
  useEffect(() => { if (rows) take?.(rows); }, [rows]);
  const isWhole = rows?.length < ROWS_MAX;
  const sort = sorts && {
    may: (key) => isWhole || orders.includes(key),
    by: (key) => setOrder({ key, isTurned: isWhole && order?.key === key && !order.isTurned }),
  };
  return html`
    ${error && html`<p class="error" role="status">${error}</p>`}
    ${!rows && !error && command.response === 'live' && html`<p class="soft">Nothing yet. New rows appear here.</p>`}
    ${rows?.length === 0 && html`<p class="sentence">Nothing.</p>`}
    ${rows && html`<${Table} command=${command} rows=${rows} order=${order} sort=${sort} />`}
    ${rows?.length === ROWS_MAX && html`<p>Showing ${ROWS_MAX} rows. Filter to see others.</p>`}`;
}

// --- what is asked

function Field({ argument }) {
  const { name, type, allowed, description, required } = argument;
  const title = name.replaceAll('_', ' ');
  if (argument.kind === 'flag') {
    return html`<label title=${description}><input type="checkbox" name=${name} /> ${title}</label>`;
  }
  return html`<label title=${description}>${title} ${allowed
    ? html`<select name=${name}>${!required && html`<option></option>`}${allowed.map((one) =>
      html`<option>${one}</option>`)}</select>`
    : html`<input name=${name} type=${type === 'number' ? type : 'text'} min="0"
        required=${required} />`}
  </label>`;
}

function argumentsOf(command, form) {
  const args = {};
  for (const { name, kind, type } of command.arguments) {
    const field = form.elements[name];
    if (kind === 'flag' ? !field?.checked : !field?.value) continue;
    args[name] = kind === 'flag' || (type === 'number' ? Number(field.value)
      : kind === 'words' ? field.value.split(' ') : field.value);
  }
  return args;
}

// The first sentence. What is last in a terminal is first here.
const summary = ({ description }) => description.replace(/(?<=\.) .*/, '').replace(', the newest last', '');

export function List({ name, preset = {} }) {
  const command = find(name);
  const [args, setArgs] = useState(null);
  useEffect(() => setArgs(null), [name]);
  if (!command) return html`<p>This node does not know the command '${name}'.</p>`;
  const waits = command.changes || command.arguments.some((one) => one.required);
  const limit = command.arguments.some((one) => one.name === 'limit') ? { limit: ROWS_MAX } : {};
  const shown = args ?? (waits ? null : { ...limit, ...preset });
  const submit = (event) => {
    event.preventDefault();
    const given = argumentsOf(command, event.target);
    if (command.changes) put(command, given, command.name);
    else setArgs({ ...limit, ...preset, ...given });
  };
  const fields = command.arguments.filter(({ name: key }) => !(key in preset) && key !== 'follow');
  return html`<section>
    <p class="about">${waits ? command.description : summary(command)}
      <code>${commandLine(command, args ?? preset)}</code></p>
    ${(waits || fields.length > 0) && html`<details open=${waits}>
      <summary>${waits ? 'Arguments' : 'Filter'}</summary>
      <form key=${name} onSubmit=${submit}>
        ${fields.map((argument) => html`<${Field} argument=${argument} />`)}
        <button>${waits ? 'Run' : 'Show'}</button>
      </form></details>`}
    ${shown && html`<${Answer} key=${JSON.stringify(shown)} command=${command} args=${shown}
      sorts=${command.response === 'rows'} />`}
  </section>`;
}

// What can be done with a client or a topic that the broker knows.
function Acts({ kind, name }) {
  const { known: [command, args], acts } = SUBJECTS[kind];
  const { rows, error } = useAnswer(find(command), args(name));
  return rows?.length > 0 && !error && acts.map(([label, act, key, makesSense = () => true]) => makesSense(rows[0])
    && html`<${Act} label=${label} name=${act} args=${{ [key]: name }} />`);
}

function Subject({ kind, name }) {
  const { shows } = SUBJECTS[kind];
  const title = kind === 'client' ? 'Client' : 'Topic';
  return html`<section>
    <header><h2>${title} <b>${harmless(name)}</b></h2>
      ${mayChange() && html`<${Acts} kind=${kind} name=${name} />`}
    </header>
    ${shows.filter(([, show]) => find(show)).map(([heading, show, args]) => html`
      <h3>${heading} <code>${commandLine(find(show), args(name))}</code></h3>
      <div class="part" tabindex="0"><${Answer} command=${find(show)} args=${args(name)} /></div>`)}
  </section>`;
}

// Clients and topics with this text in their names; the page of the only one opens by itself.
function Found({ text }) {
  const open = ([row, ...others]) => {
    const kind = others.length === 0 && ['client', 'topic'].find((one) => row?.[one]);
    if (kind) location.replace(linkTo(kind, row[kind]));
  };
  return html`<section><header><h2>Names with <b>${harmless(text)}</b></h2></header>
    <${Answer} command=${find('find')} args=${{ text, limit: ROWS_MAX }} sorts take=${open} />
  </section>`;
}

export function Lists() {
  const [name, subject] = place.value;
  const lists = LISTS.filter(([, list]) => find(list));
  const others = commands.value.filter((one) => !lists.some(([, list]) => list === one.name));
  const current = name || lists[0]?.[1];
  const other = others.some((one) => one.name === current) ? current : '';
  const go = (event) => { location.hash = linkTo(event.target.value); };
  const search = (event) => {
    event.preventDefault();
    location.hash = linkTo('find', event.target.elements.text.value.trim());
    event.target.reset();  // Else it looks like a filter of the next list.
  };
  return html`<nav aria-label="Lists">
      ${lists.map(([label, list]) => html`<a href=${linkTo(list)}
        aria-current=${list === current ? 'page' : null}>${label}</a>`)}
      <select aria-label="Other commands" value=${other} onChange=${go}>
        <option value="">More</option>
        ${[['Show', false], ['Change', true]].map(([label, changes]) => html`<optgroup label=${label}>
          ${others.filter((one) => one.changes === changes).map((one) => html`<option>${one.name}</option>`)}
        </optgroup>`)}</select>
      <form role="search" onSubmit=${search}>
        <input name="text" type="search" placeholder="Find clients and topics" required
          aria-label="A part of the name of a client or a topic" />
      </form>
    </nav>
    ${subject && name === 'find' ? html`<${Found} key=${subject} text=${subject} />`
    : subject ? html`<${Subject} key=${place.value.join('/')} kind=${name} name=${subject} />`
    : current && html`<${List} key=${current} name=${current}
        preset=${lists.find(([, list]) => list === current)?.[2]} />`}`;
}
