// Accounts: the people who may sign in to the console, and the API tokens of scripts.
import {
  Badge, Button, Card, Field, Loaded, Notice, Page, Table, capital, day, formDialog, harmless, html, save, session,
  showSecret, unchanged, useCommand,
} from '../kit.js';

const PASSWORD_MIN = 12;
const ROLES = [
  ['viewer', 'Viewer: may look, but sees no payloads'],
  ['operator', 'Operator: may also publish, disconnect and switch over'],
  ['admin', 'Admin: may also change the configuration'],
];
const LIFETIMES = [['30', '30 days'], ['90', '90 days'], ['365', '1 year'], ['0', 'Until it is revoked']];

const isOwn = (name) => Boolean(session.value?.account) && session.value.user === name;
const sessionsEnd = (name) => html`<${Notice} tone=${isOwn(name) ? 'warn' : 'info'}>
  ${isOwn(name) ? 'This is your own account, so you will be signed out.' : `${name} will be signed out everywhere.`}<//>`;

const NameField = ({ hint }) => html`<${Field} name="name" label="Name" required maxlength="32"
  pattern=${'[A-Za-z0-9._@\\-]+'} hint=${`${hint} Use letters, digits and . _ - @`} />`;
const RoleField = ({ initial }) => html`<${Field} name="role" label="Role" options=${ROLES} initial=${initial} />`;
const NewPasswordFields = () => html`
  <${Field} name="new_password" label="New password" type="password" autocomplete="new-password" required
    minlength=${PASSWORD_MIN} hint=${`At least ${PASSWORD_MIN} characters.`} />
  <${Field} name="again" label="Repeat the new password" type="password" autocomplete="new-password" required />`;
// A session from a login link has no password.
const OwnPasswordField = () => session.value?.account && html`<${Field} name="password" label="Your own password"
  type="password" autocomplete="current-password" required hint="It confirms that you are making this change." />`;

function withEqualPasswords({ again, ...values }) {
  if (values.new_password !== again) throw new Error('The two new passwords differ.');
  return values;
}

// Proposes the lowest role, once there is an admin.
function NewRoleField() {
  const listed = useCommand('admin list', {}, { every: 0 });
  return html`<${Loaded} of=${listed}>${({ rows }) => html`
    <${RoleField} initial=${rows.some(({ role }) => role === 'admin') ? 'viewer' : 'admin'} />`}<//>`;
}

const addAccount = () => formDialog({
  title: 'Add an account', submit: 'Review',
  fields: html`<${NameField} hint="The name for signing in." /><${NewRoleField} />
    <${NewPasswordFields} /><${OwnPasswordField} />`,
  onSubmit: (values) => save('admin add', withEqualPasswords(values),
    { title: `Add ${values.name}`, submit: 'Add account', done: `${values.name} can sign in now.` }),
});

const sameAccount = (name, changedAt) => unchanged('this account', changedAt,
  async (ask) => (await ask('admin list')).find((one) => one.name === name)?.changed_at);

const changeRole = ({ name, role, changed_at: changedAt }) => formDialog({
  title: `Change the role of ${name}`, submit: 'Review',
  fields: html`<${RoleField} initial=${role} /><${OwnPasswordField} />`,
  onSubmit: (values) => save('admin set', { name, ...values },
    { title: `Change the role of ${name}`, extra: sessionsEnd(name), rebase: sameAccount(name, changedAt) }),
});

const resetPassword = ({ name, changed_at: changedAt }) => formDialog({
  title: `Reset the password of ${name}`, submit: 'Review',
  fields: html`<${NewPasswordFields} /><${OwnPasswordField} />`,
  onSubmit: (values) => save('admin set', { name, ...withEqualPasswords(values) },
    { title: `Reset the password of ${name}`, extra: sessionsEnd(name), rebase: sameAccount(name, changedAt) }),
});

const deleteAccount = ({ name }) => save('admin delete', { name }, {
  title: `Delete ${name}`, submit: 'Delete account', danger: true, done: `${name} has been deleted.`,
  extra: html`${sessionsEnd(name)}<p class="muted">API tokens that ${name} has created stay valid.</p>`,
});

async function createToken() {
  const rows = await formDialog({
    title: 'Create an API token', submit: 'Review',
    fields: html`<${NameField} hint="The script that uses the token." /><${RoleField} initial="viewer" />
      <${Field} name="days" label="Valid for" options=${LIFETIMES} initial="365" /><${OwnPasswordField} />`,
    onSubmit: (values) => save('token add', { ...values, days: Number(values.days) },
      { title: `Create ${values.name}`, submit: 'Create token', done: 'The token has been created.' }),
  });
  const secret = rows?.at(-1).token;
  if (secret) {
    await showSecret({ title: 'Your new API token', secret,
      text: html`Send it in the header <code>Authorization: Bearer TOKEN</code>.` });
  }
}

const revokeToken = ({ name }) => save('token delete', { name }, {
  title: `Revoke ${name}`, submit: 'Revoke token', danger: true, done: `${name} has been revoked.`,
  extra: html`<${Notice} tone="warn">Scripts that use this token stop working at once.<//>`,
});

function Expiry({ at }) {
  if (!at) return 'Never';
  return at <= Date.now() ? html`<${Badge} tone="bad">Expired<//>` : day(at);
}

const ROLE = { key: 'role', title: 'Role',
  render: ({ role }) => html`<${Badge} tone=${role === 'admin' ? 'info' : undefined}>${capital(role)}<//>` };
const ACCOUNT_COLUMNS = [
  { key: 'name', title: 'Name', render: ({ name }) => html`<span class="name">${harmless(name)}</span>
    ${isOwn(name) && html`<span class="muted"> (you)</span>`}` },
  ROLE, { key: 'changed_at', title: 'Last changed', show: 'ago', minor: true }];
const TOKEN_COLUMNS = [
  { key: 'name', title: 'Name' }, ROLE,
  { key: 'expires_at', title: 'Expires', render: (row) => html`<${Expiry} at=${row.expires_at} />` },
  { key: 'created_at', title: 'Created', show: 'ago', minor: true }, { key: 'author', title: 'Created by', minor: true }];

const accountActions = (row) => html`
  <${Button} small icon="edit" label=${`Change the role of ${row.name}`} onClick=${() => { changeRole(row); }}>Role<//>
  <${Button} small icon="key" label=${`Reset the password of ${row.name}`}
    onClick=${() => { resetPassword(row); }}>Password<//>
  <${Button} small icon="trash" label=${`Delete ${row.name}`} onClick=${() => deleteAccount(row)}>Delete<//>`;
const tokenActions = (row) => html`
  <${Button} small icon="trash" label=${`Revoke ${row.name}`} onClick=${() => revokeToken(row)}>Revoke<//>`;

export const Accounts = () => html`
  <${Page} title="Accounts" description="Who may use this console and its API. Devices log in as users instead.">
    <${Card} title="People" description="Each person signs in with a password, on either node." flush
        actions=${html`<${Button} primary icon="plus" onClick=${addAccount}>Add account<//>`}>
      <${Table} command="admin list" label="Accounts" rowKey="name" columns=${ACCOUNT_COLUMNS} actions=${accountActions}
        empty=${{ icon: 'accounts', title: 'No accounts yet',
    text: 'Add an admin account for yourself. Then you can sign in without a link from tandemqctl.' }} /><//>
    <${Card} title="API tokens" description="Each script gets a token of its own, with the lowest role that it needs." flush
        actions=${html`<${Button} icon="plus" onClick=${createToken}>Create token<//>`}>
      <${Table} command="token list" label="API tokens" rowKey="name" columns=${TOKEN_COLUMNS} actions=${tokenActions}
        empty=${{ icon: 'key', title: 'No API tokens yet',
    text: 'A token lets a script read or manage the broker over HTTP.' }} /><//>
  <//>`;
