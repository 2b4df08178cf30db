// Settings: all settings by topic, of which the shared ones can be edited in place.
import './settings.css';
import {
  Badge, Button, Card, Empty, Field, Form, Loaded, Page, Search, Segments, Tabs,
  capital, harmless, html, link, save, unchanged, useCommand, useDraft, useState,
} from '../kit.js';
import { History } from './settings_history.js';

// A setting belongs to the first topic that matches its key.
const TOPICS = [
  ['Logins', /^(auth|users)\./],
  ['Queues and sessions', /^queue_full$|^limits\..*(queue|session|inflight|block_|outbox)/],
  ['Limits', /^limits\./],
  ['MQTT', /^mqtt\./],
  ['Alerts', /^alert\./],
  ['Replication', /^ack$|^(replication|follower)\./],
  ['Failover', /^(failover|heartbeat|witness|kubernetes|vip)\./],
  ['Storage and memory', /^(store|data|memory)\./],
  ['Listeners and the node', /./],
];
const BRIEF_MAX = 170;  // Characters: two lines.
const VIEWS = [['editable', 'Editable here'], ['changed', 'Changed'], ['all', 'All']];
const PLACES = { pair: 'In the files of both nodes', node: 'In each node’s files' };

const topicOf = ({ key }) => TOPICS.find(([, keys]) => keys.test(key))[0];
const textOf = (setting) => (setting.hidden ? '' : setting.values?.join('\n') ?? setting.value);

// `base` is the value with which the edit began.
function Edit({ setting, text, base, onInput, onEnd }) {
  const { key, values, choices, hidden } = setting;
  const rebase = unchanged(key, base, async (ask) => textOf((await ask('config show')).find((one) => one.key === key)));
  const change = async (name, args) => {
    if (await save(name, { key, ...args }, { title: `Change ${key}`, rebase })) onEnd();
  };
  const review = () => {
    const lines = text.split('\n').map((line) => line.trim()).filter(Boolean);
    return change('config set', { value: lines.length > 0 ? lines : [''] });
  };
  const plainType = hidden ? 'password' : 'text';
  return html`<${Form} submit="Review" onSubmit=${review} onCancel=${onEnd} actions=${setting.changed && html`
      <${Button} quiet onClick=${() => change('config unset')}>Use the default<//>`}>
    <${Field} label=${values ? 'Values, one on each line' : 'New value'} type=${values ? 'textarea' : plainType}
      options=${choices} mono value=${text} onInput=${onInput} required=${hidden}
      hint=${!choices && `${capital(setting.allowed)}.`} /><//>`;
}

// Shows the first sentence of a long description, until the rest is asked for.
function Description({ text, isWhole }) {
  const [isOpen, setOpen] = useState(false);
  const first = text.length > BRIEF_MAX && !isWhole && /^.*?\.(?= [A-Z])/.exec(text)?.[0];
  return html`<p class="muted small">${first && !isOpen ? first : text}${' '}
    ${first && html`<button type="button" class="text-button" aria-expanded=${String(isOpen)}
      onClick=${() => setOpen(!isOpen)}>${isOpen ? 'Less' : 'More'}</button>`}</p>`;
}

function Setting({ setting }) {
  const { key, changed, editable } = setting;
  const [draft, setDraft, discard] = useDraft(`setting ${key}`, null);
  const lines = (setting.values ?? [setting.value]).filter(Boolean);
  return html`<li>
    <div>
      <div class="row"><h3 class="mono">${key}</h3>
        ${changed && html`<${Badge} tone="info">Changed<//>`}
        ${setting.needs_restart && html`<${Badge}>Needs a restart<//>`}</div>
      <${Description} text=${setting.description} isWhole=${draft !== null} />
    </div>
    ${editable && draft !== null ? html`<${Edit} setting=${setting} ...${draft}
      onInput=${(text) => setDraft({ ...draft, text })} onEnd=${discard} />`
    : html`<div class="setting-value"><div>
        ${lines.length > 0 ? lines.map((line) => html`<div class="mono">${harmless(line)}</div>`)
    : html`<div class="muted">Not set</div>`}
        ${changed && setting.default && html`<div class="muted small">Default: ${setting.default}</div>`}
        ${setting.overrides && html`<div class="muted small">Overrides ${harmless(setting.overrides)}</div>`}
        ${!editable && html`<div class="muted small">${PLACES[setting.scope] ?? setting.reason}</div>`}</div>
      ${editable && html`<${Button} small icon="edit" label=${`Edit ${key}`}
        onClick=${() => setDraft({ text: textOf(setting), base: textOf(setting) })}>Edit<//>`}
    </div>`}</li>`;
}

function AllSettings() {
  const result = useCommand('config show');
  const [view, setView] = useDraft('settings view', 'editable');
  const [typed, setTyped] = useDraft('settings search', '');
  const words = typed.toLowerCase().split(/\s+/).filter(Boolean);
  const matches = ({ key, description }) => words.every((word) => `${key} ${description}`.toLowerCase().includes(word));
  // A search covers all settings, so that one from the manual is never missing.
  const isShown = (setting) => (words.length > 0 ? matches(setting) : view === 'all' || setting[view]);
  const draw = ({ rows }) => {
    const shown = rows.filter(isShown);
    if (shown.length === 0) return html`<${Card}><${Empty} icon="search" title="No setting matches" /><//>`;
    return TOPICS.map(([title]) => [title, shown.filter((one) => topicOf(one) === title)])
      .filter(([, all]) => all.length > 0).map(([title, all]) => html`<${Card} key=${title} title=${title} flush>
        <ul class="settings">${all.map((one) => html`<${Setting} key=${one.key} setting=${one} />`)}</ul><//>`);
  };
  return html`<div class="row settings-tools">
      <${Search} label="Search all settings" value=${typed} onInput=${setTyped} />
      ${words.length === 0 && html`<${Segments} label="Show" options=${VIEWS} value=${view} onInput=${setView} />`}</div>
    <${Loaded} of=${result}>${draw}<//>`;
}

export function Settings({ path: [view] }) {
  const isHistory = view === 'history';
  return html`<${Page} title="Settings" description="A change made here applies to both nodes at once, and can be rolled back.">
    <${Tabs} tabs=${[{ label: 'Settings', href: link('settings'), current: !isHistory },
    { label: 'History', href: link('settings', 'history'), current: isHistory }]} />
    <${isHistory ? History : AllSettings} /><//>`;
}
