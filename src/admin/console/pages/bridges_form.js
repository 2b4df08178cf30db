// Adds or edits one bridge. The draft is tested before its diff is shown.
import {
  Badge, Button, Card, Empty, Field, Form, Loaded, Managed, Notice, Page, Table, Upload, capital, go, harmless, html,
  link, read, save, sentence, statement, unchanged, useCommand, useDraft, useManaged, useState,
} from '../kit.js';
import { NEW_BRIDGE, NEW_TOPIC, STORED, bridgeText, hasSameServers, parseBridge, pemValue } from './bridges_text.js';

const RESULTS = { ok: ['good', 'Passed'], failed: ['bad', 'Failed'], warning: ['warn', 'Warning'], note: [null, 'Note'] };
export const DIRECTIONS = [['out', 'To the other site'], ['in', 'From the other site'], ['both', 'Both ways']];
const yesOrNo = (usual) => [['', `Default (${usual})`], ['true', 'Yes'], ['false', 'No']];
const ADVANCED = [
  ['client_id', 'Client ID at the other site', { placeholder: 'Cluster name and bridge name' }],
  ['protocol', 'MQTT version', { options: [['', 'Default (newest)'], ['auto', 'Newest'], '5', '3.1.1', '3.1'] }],
  ['keep_alive_s', 'Keep Alive in seconds', { placeholder: '60' }],
  ['session_expiry_s', 'Session expiry in seconds', { placeholder: '604800' }],
  ['max_inflight', 'Unacknowledged messages', { placeholder: '100' }],
  ['queue.messages', 'Queue limit in messages', { placeholder: 'As in Settings' }],
  ['queue.bytes', 'Queue limit in bytes', { placeholder: 'Such as 500M' }],
  ['queue.qos0', 'Queue QoS 0 too', { options: yesOrNo('no') }],
  ['max_qos', 'Highest QoS of the other site', { options: [['', 'Default (2)'], '0', '1', '2'] }],
  ['max_packet_size', 'Largest packet of the other site', { placeholder: 'Such as 128K' }],
  ['retain', 'Keep the retain flag', { options: yesOrNo('yes') }],
  ['clean_session', 'Clean session', { options: yesOrNo('no') }],
  ['resume', 'Take over an existing session', { options: yesOrNo('no') }],
  ['try_private', 'Identify as a bridge', { options: yesOrNo('yes') }],
  ['map_response_topic', 'Add prefixes to Response Topics', { options: yesOrNo('no') }],
  ['state_topic', 'Topic for the connection state', { placeholder: 'None' }],
  ['state_local_only', 'Publish the state only here', { options: yesOrNo('no') }],
];

// The broker names the line of a text that the form does not show.
const withoutLine = (error) => new Error(error.message.replace(/\bsettings:(\d+:)? /, ''));

// Runs a test, and passes its steps so far to `onSteps`. Returns all steps; throws unless a step says why it ended.
export async function runTest(command, args, onSteps) {
  const steps = [];
  onSteps([]);
  await read(command, args, (rows) => { steps.push(...rows); onSteps([...steps]); }).catch((error) => {
    if (error.status === 409 && steps.some((step) => step.result === 'failed')) return;
    onSteps(null);
    throw withoutLine(error);
  });
  return steps;
}

export const Steps = ({ steps }) => html`<${Table} rows=${steps.length ? steps : null} label="Steps of the test" columns=${[
  { title: 'Step', render: ({ step }) => capital(step) },
  { title: 'Result', render: ({ result }) => html`<${Badge} tone=${RESULTS[result][0]}>${RESULTS[result][1]}<//>` },
  { title: 'Finding', wide: true, render: ({ found }) => statement(found.replace(/; to find out, add --.*/, '')) },
  { key: 'node', title: 'From node', sort: false, minor: true },
  new Set(steps.map((step) => step.address)).size > 1 && { key: 'address', title: 'Address', sort: false, minor: true },
]} />`;

const replaced = (list, at, item) => list.map((old, index) => (index === at ? item : old));
const without = (list, at) => list.filter((_, index) => index !== at);

function Addresses({ addresses, onInput }) {
  return html`${addresses.map((address, at) => html`<div class="bridge-line">
      <${Field} label=${at ? 'Fallback address' : 'Address'} mono required value=${address}
        placeholder="mqtts://hub.example.com:8883" onInput=${(text) => onInput(replaced(addresses, at, text))}
        hint=${!at && 'mqtts:// and wss:// use TLS. mqtt:// and ws:// are not encrypted.'} />
      ${at > 0 && html`<${Button} quiet icon="trash" label="Remove this address"
        onClick=${() => onInput(without(addresses, at))} />`}</div>`)}
    <div><${Button} small icon="plus" onClick=${() => onInput([...addresses, ''])}>Add a fallback address<//></div>`;
}

function Login({ draft, stored, setValues }) {
  const { user = '', password = '', password_file: file } = draft.values;
  const isKept = password === STORED || Boolean(file);
  const isAskedAgain = isKept && !hasSameServers(draft, stored);
  const kept = file ? `Read from ${harmless(file)} on each node.` : 'A password is stored.';
  const before = { password: stored.values.password, password_file: stored.values.password_file };
  return html`<div class="columns">
      <${Field} label="User name" value=${user} onInput=${(text) => setValues({ user: text })} />
      <${Field} label="Password" type="password" autocomplete="new-password" value=${isKept ? '' : password}
        required=${isAskedAgain} placeholder=${isKept && !isAskedAgain ? 'Unchanged' : ''}
        pattern=${'\\S(.*\\S)?'} title="A password cannot begin or end with a space."
        hint=${isKept && `${kept} Leave this empty to keep it.`}
        error=${isAskedAgain && 'The address or the CA has changed, so enter the password again.'}
        onInput=${(text) => setValues(text ? { password: text, password_file: '' } : before)} />
    </div>
    ${isKept && html`<div><${Button} small onClick=${() => setValues({ password: '', password_file: '' })}>
      Log in without a password<//></div>`}`;
}

function Certificates({ values, stored, setValues }) {
  const upload = (key, label, kind, absent) => html`<div class="bridge-file">
    <div><strong>${label}</strong>
      <p class="muted small">${!values[key] ? absent : values[key] === stored.values[key] ? 'Stored' : 'Uploaded, not saved yet'}</p></div>
    <div class="row">
      <${Upload} small label=${`${values[key] ? 'Replace' : 'Upload'} ${label.toLowerCase().replace(/^ca/, 'CA')}`}
        onText=${(text) => setValues({ [key]: pemValue(text, kind) })} />
      ${values[key] && html`<${Button} quiet small icon="trash" label=${`Remove: ${label}`}
        onClick=${() => setValues({ [key]: '' })} />`}</div></div>`;
  return html`${upload('tls.ca', 'CA certificate', 'CERTIFICATE', 'None: the public CAs are trusted')}
    ${upload('tls.cert', 'Client certificate', 'CERTIFICATE', 'None')}
    ${upload('tls.key', 'Private key', 'PRIVATE KEY', 'None')}`;
}

function Topics({ topics, onInput }) {
  const line = (topic, at) => {
    const field = (key) => ({ value: topic[key],
      onInput: (value) => onInput(replaced(topics, at, { ...topic, [key]: value, raw: undefined })) });
    const arrow = { out: '→', in: '←', both: '↔' }[topic.direction];
    return html`<div class="bridge-topic" role="group" aria-label=${`Topic ${at + 1}`}>
      <div class="bridge-line">
        <${Field} label="Topic filter" mono placeholder="sensors/#" required=${!topic.local} ...${field('filter')} />
        <${Field} label="Direction" options=${DIRECTIONS} ...${field('direction')} />
        <${Field} label="QoS" options=${['0', '1', '2']} ...${field('qos')} />
        <${Field} label="Prefix here" mono ...${field('local')} />
        <${Field} label="Prefix there" mono ...${field('remote')} />
        <${Button} quiet icon="trash" label="Remove this topic" disabled=${topics.length === 1}
          onClick=${() => onInput(without(topics, at))} />
      </div>
      ${topic.direction === 'in' && html`<${Field} type="checkbox" ...${field('demand')}
        label="Only while a client here subscribes" />`}
      ${topic.filter && html`<p class="muted small">Here <code>${harmless(topic.local + topic.filter)}</code>
        ${` ${arrow} there `}<code>${harmless(topic.remote + topic.filter)}</code></p>`}</div>`;
  };
  return html`${topics.map(line)}
    <div><${Button} small icon="plus" onClick=${() => onInput([...topics, NEW_TOPIC])}>Add a topic<//></div>`;
}

async function storedText(ask, name) {
  const bridge = parseBridge((await ask('bridge settings')).map(({ note }) => note), name);
  return bridge && bridgeText(bridge);
}

function Editor({ stored }) {
  const isNew = stored === NEW_BRIDGE;
  const [draft, setDraft, discard] = useDraft(`bridge ${stored.name}`, { ...stored, base: bridgeText(stored) });
  const [steps, setSteps] = useState(null);
  const isManaged = useManaged('bridges');
  const set = (part) => { setSteps(null); setDraft((old) => ({ ...old, ...part })); };
  const setValues = (values) => set({ values: { ...draft.values, ...values } });
  const leave = (name) => { discard(); go('bridges', ...(name ? ['show', name] : [])); };
  const text = bridgeText(draft);
  const test = () => runTest('bridge try', { text }, setSteps);
  const review = async () => {
    const failed = (await test()).find((step) => step.result === 'failed');
    const extra = failed ? html`<${Notice} tone="warn" title="The test has failed">${sentence(`${failed.step}: ${failed.found}.`)}
        ${' '}You can save anyway: messages wait in the queue until the bridge connects.<//>`
      : html`<${Notice} tone="good">The other site has accepted the connection and the login.<//>`;
    const rebase = isNew ? null : unchanged('this bridge', draft.base, (ask) => storedText(ask, stored.name));
    const saved = await save('bridge set', { text, create: isNew }, { extra, rebase,
      title: `${isNew ? 'Add' : 'Change'} the bridge ${draft.name}`, submit: failed ? 'Save anyway' : 'Save',
    }).catch((error) => { throw withoutLine(error); });
    if (saved) leave(draft.name);
  };
  const hasTls = draft.addresses.some((address) => /^\s*(mqtts|wss):/.test(address))
    || ['tls.ca', 'tls.cert', 'tls.key'].some((key) => draft.values[key]);
  return html`<${Form} submit="Test and review" onSubmit=${review} onCancel=${() => leave(stored.name)}
      disabled=${isManaged} actions=${html`<${Button} icon="check" onClick=${test}>Test only<//>`}>
    <${Card} title="The other site"><div class="stack">
      ${isNew && html`<${Field} label="Name" required maxlength="64" pattern=${'[A-Za-z0-9_.\\-]+'} value=${draft.name}
        hint="Letters, digits, _, - and dots. The name cannot be changed later." onInput=${(name) => set({ name })} />`}
      <${Addresses} addresses=${draft.addresses} onInput=${(addresses) => set({ addresses })} />
      <${Login} draft=${draft} stored=${stored} setValues=${setValues} /></div><//>
    ${hasTls && html`<${Card} title="TLS" description="PEM files. Both nodes get them, and the key is never shown again.">
      <div class="stack"><${Certificates} values=${draft.values} stored=${stored} setValues=${setValues} /></div><//>`}
    <${Card} title="Topics" description="The first matching line decides the name of a topic at the other site.">
      <div class="stack"><${Topics} topics=${draft.topics} onInput=${(topics) => set({ topics })} /></div><//>
    <${Card}><details class="bridge-advanced"><summary>Advanced</summary><div class="columns">
      ${ADVANCED.map(([key, label, more]) => html`<${Field} label=${label} value=${draft.values[key] ?? ''}
        onInput=${(value) => setValues({ [key]: value })} ...${more} />`)}</div></details><//>
    ${steps && html`<${Card} flush title="Test of these settings" description="The test sends no messages.">
      <${Steps} steps=${steps} /><//>`}
  <//>`;
}

// Without a name, the form adds a bridge.
export function BridgeForm({ name }) {
  const settings = useCommand('bridge settings', {}, { every: 0 });
  const content = ({ notes }) => {
    const stored = name ? parseBridge(notes, name) : NEW_BRIDGE;
    return stored ? html`<${Editor} stored=${stored} />`
      : html`<${Empty} icon="bridges" title="There is no such bridge" />`;
  };
  return html`<${Page} title=${name ? `Edit ${harmless(name)}` : 'Add a bridge'} back=${['Bridges', link('bridges')]}>
    <${Managed} item="bridges" /><${Loaded} of=${settings}>${content}<//><//>`;
}
