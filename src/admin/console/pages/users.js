// Users: the names and passwords with which MQTT clients log in.
import {
  Badge, Button, DeviceLink, Dialog, Editor, Field, Form, Notice, Page, Segments, Table, Upload,
  count, formDialog, harmless, html, infoDialog, lineErrors, openDialog, plural, save, sentence, shorten,
  showSecret, unchanged, useCommand, useDraft, useState,
} from '../kit.js';

const POLL_MS = 15_000;  // Each list reads the whole password file.
const NAME_MAX = 80;  // Characters.
const HASHES = { argon2id: 'Argon2id', 'scram-sha-256': 'SCRAM-SHA-256',
  bcrypt: 'bcrypt', 'pbkdf2-sha256': 'PBKDF2', 'pbkdf2-sha512': 'PBKDF2', sha512: 'SHA-512' };
const METHODS = [['generate', 'Generate one (best for devices)'], ['argon2id', 'Type one'],
  ['scram', 'Type one, for a client that logs in with SCRAM']];
const STATES = [['', 'All'], ['connected', 'Connected']];

const nameOf = (user) => harmless(shorten(user, NAME_MAX));

function PasswordFields() {
  const [method, setMethod] = useState('generate');
  const isTyped = method !== 'generate';
  return html`<${Field} name="method" label="Password" options=${METHODS} value=${method} onInput=${setMethod}
      hint=${!isTyped && 'It is shown once. A random password is quick to check, so many devices can reconnect at once.'} />
    ${isTyped && html`<div class="columns">
      <${Field} name="password" label="New password" type="password" autocomplete="new-password" required />
      <${Field} name="again" label="Repeat the password" type="password" autocomplete="new-password" required />
    </div>`}`;
}

// Shows the generated passwords among the rows of a commit, if it has any.
function showPasswords(rows, text) {
  const made = rows?.filter((row) => row.password) ?? [];
  if (made.length === 0) return null;
  return showSecret(made.length === 1 ? { title: `The password of ${nameOf(made[0].user)}`, text, secret: made[0].password }
    : { title: `The passwords of ${plural(made.length, 'user')}`, text: 'Each line is NAME:PASSWORD.',
      secret: made.map(({ user, password }) => `${user}:${password}\n`).join(''), fileName: 'passwords.txt' });
}

function savePassword({ item, user, method, password, again, isNew }, options) {
  if (method === 'generate') return save('passwd generate', { item, user: [user], replace: !isNew }, options);
  if (password !== again) throw new Error('The two passwords differ.');
  const extra = (rows) => isNew && rows.at(-1).done !== 'added' && html`
    <${Notice} tone="warn">This user exists already. Saving replaces its password.<//>`;
  return save('passwd set', { item, user, password, kind: method }, { ...options, extra });
}

const addUser = (item) => formDialog({
  title: 'Add a user', submit: 'Review',
  fields: html`<${Field} name="user" label="User name" required hint="The name that the device sends when it connects." />
    <${PasswordFields} />`,
  onSubmit: (values) => savePassword({ ...values, item, user: values.user.trim(), isNew: true },
    { title: `Add ${nameOf(values.user)}`, submit: 'Add user', done: 'The user was added.' }),
}).then((rows) => showPasswords(rows, 'Next, check under Access rules which topics this user may use.'));

const addMany = (item) => formDialog({
  title: 'Add many users', submit: 'Review', text: 'Each user gets a generated password. You can download the list once.',
  fields: html`<${Field} name="names" label="User names, one on each line" type="textarea" rows="10" mono required />`,
  onSubmit: ({ names }) => {
    const user = names.split('\n').map((name) => name.trim()).filter(Boolean);
    if (user.length === 0) throw new Error('Enter at least one name.');
    return save('passwd generate', { item, user },
      { title: `Add ${plural(user.length, 'user')}`, submit: 'Add users', done: 'The users were added.' });
  },
}).then(showPasswords);

// A new password for a deleted user would create the user again.
const stillExists = (item, user) => unchanged('this user', true,
  async (ask) => (await ask('passwd list', { item, search: user })).some((row) => row.user === user));

const resetPassword = (item, user) => formDialog({
  title: `A new password for ${nameOf(user)}`, submit: 'Review', fields: html`<${PasswordFields} />`,
  text: 'Devices that use the old password are disconnected, unless auth.keep_connections is set.',
  onSubmit: (values) => savePassword({ ...values, item, user },
    { title: `Replace the password of ${nameOf(user)}`, submit: 'Replace password', done: 'The password was replaced.',
      rebase: stillExists(item, user) }),
}).then(showPasswords);

const deleteUser = (item, user) => save('passwd delete', { item, user },
  { title: `Delete ${nameOf(user)}`, submit: 'Delete user', danger: true, done: 'The user was deleted.' });

function Import({ item, close }) {
  const [text, setText, discard] = useDraft('users import', '');
  const [errors, setErrors] = useState([]);
  const edit = (next) => { setText(next); setErrors([]); };
  const leave = () => { discard(); close(); };  // The text may hold passwords.
  const review = async ({ replace }) => {
    try {
      const options = { title: 'Import these users', submit: 'Import', done: 'The users were imported.' };
      if (await save('passwd import', { item, text, replace }, options)) leave();
    } catch (error) {
      setErrors(lineErrors(error.message.replace(/; nothing is changed.*--replace\./,
        '. To replace its password, tick the box below.')));
    }
  };
  return html`<${Dialog} title="Import users" wide onClose=${leave}>
    <${Form} submit="Review" disabled=${!text.trim()} onSubmit=${review} onCancel=${leave}
        actions=${html`<${Upload} onText=${edit} />`}>
      <p class="muted">Paste or choose a password file, such as Mosquitto's. Each line is <code>NAME:HASH</code> or
        ${' '}<code>NAME:PASSWORD</code>. Up to 200 passwords may be plain. Users that are not in the file stay.</p>
      <${Editor} label="Password file" rows=${10} value=${text} onInput=${edit} errors=${errors} />
      <${Field} name="replace" type="checkbox" label="Replace the passwords of users that exist already" /><//><//>`;
}

const importUsers = (item) => openDialog((close) => html`<${Import} item=${item} close=${close} />`);

const showDevices = (user) => infoDialog(`Connected as ${nameOf(user)}`, (close) => html`
    <${Table} command="clients list" args=${{ user }} label="Connected devices" rowKey="client" columns=${[
  { key: 'client', title: 'Device', render: ({ client }) => html`
    <span onClick=${() => close()}><${DeviceLink} client=${client} /></span>` },
  { key: 'address', title: 'Address', mono: true }, { key: 'connected_at', title: 'Since', show: 'ago' }]}
      empty=${{ icon: 'devices', title: 'No device is connected as this user' }} />`);

const COLUMNS = [
  { key: 'user', title: 'User', render: ({ user }) => html`<span class="name">${nameOf(user)}</span>` },
  { key: 'clients', title: 'Connected', render: ({ user, clients }) => (clients > 0 ? html`
    <button type="button" title="Show these devices" onClick=${() => showDevices(user)}>
      <${Badge} tone="good">${plural(clients, 'device')}<//></button>` : '–') },
  { key: 'kind', title: 'Password stored as', minor: true, render: ({ kind }) => HASHES[kind] ?? harmless(kind) },
];

export function Users() {
  const [chosen, setChosen] = useDraft('users file', undefined);
  const [state, setState] = useDraft('users state', '');
  const { record: totals } = useCommand('passwd list', { item: chosen, limit: 0 }, { every: POLL_MS, keep: true });
  const canEdit = totals && !totals.managed;
  const add = canEdit && html`<${Button} primary icon="plus" onClick=${() => { addUser(chosen); }}>Add user<//>`;
  const actions = ({ user }) => html`
    <${Button} small icon="key" label=${`New password for ${nameOf(user)}`}
      onClick=${() => { resetPassword(chosen, user); }}>New password<//>
    <${Button} small icon="trash" label=${`Delete ${nameOf(user)}`} onClick=${() => deleteUser(chosen, user)}>Delete<//>`;
  const empty = state ? { title: 'No user is connected' } : { title: 'No users yet',
    text: 'Each device logs in with a user name and a password. Add the first user, or import those of another broker.' };
  return html`<${Page} title="Users" description="The names and passwords with which devices log in."
      badge=${totals?.total > 0 && html`<${Badge}>${count(totals.total)}<//>`}
      actions=${canEdit && html`<${Button} icon="upload" onClick=${() => { importUsers(chosen); }}>Import<//>
        <${Button} onClick=${() => { addMany(chosen); }}>Add many<//>${add}`}>
    ${totals?.managed && html`<${Notice} title="Managed by a deployment tool">${sentence(totals.managed)}<//>`}
    <${Table} command="passwd list" args=${{ item: chosen, connected: Boolean(state) }} every=${POLL_MS} label="Users"
      rowKey="user" search="Search users" sortsAll filter=${(row) => 'user' in row} columns=${COLUMNS}
      actions=${canEdit ? actions : undefined} empty=${{ icon: 'users', ...empty }}
      toolbar=${html`<${Segments} label="State" options=${STATES} value=${state} onInput=${setState} />
        ${totals?.items.length > 1 && html`<${Segments} label="Password file" options=${totals.items}
          value=${totals.item} onInput=${setChosen} />`}`} /><//>`;
}
