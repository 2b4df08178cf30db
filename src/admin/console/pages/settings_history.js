// The history of the shared configuration: each version with its changes, and the way back to it.
import {
  Badge, Button, Diff, Facts, Loaded, Notice, Table, changeText, dayAndTime, harmless, html, infoDialog, save, shorten,
  unchanged, useCommand,
} from '../kit.js';

const VERSIONS_MAX = 1000;  // The broker keeps no more.
const CHANGE_MAX = 300;  // Characters. The details have the rest.

const authorText = (author) => harmless(author).replace(/^(start of|reload on) /, '$1 node ');

const rollBack = (version, newest) => save('config rollback', { version }, {
  title: `Roll back to version ${version}`, submit: 'Roll back', danger: true, done: `Version ${version} was restored.`,
  rebase: unchanged('the configuration', newest, async (ask) => (await ask('config version'))[0].version),
  extra: html`<${Notice} tone="warn">This undoes all later changes, except those of accounts and API tokens.
    ${' '}Users that were deleted since can log in again, and users that were added since are deleted.<//>`,
});

function Version({ version, at, author }) {
  const changes = useCommand('config history', { version }, { every: 0 });
  return html`<${Facts} items=${[['Saved', dayAndTime(at)], ['By', authorText(author)]]} />
    <${Loaded} of=${changes}>${({ rows }) => html`<${Diff} lines=${rows} />`}<//>`;
}

const showVersion = (row) => { infoDialog(`Version ${row.version}`, () => html`<${Version} ...${row} />`); };

export function History() {
  const history = useCommand('config history', { limit: VERSIONS_MAX });
  return html`<${Loaded} of=${history}>${({ rows }) => {
    const newest = rows.at(-1)?.version;
    const columns = [
      { key: 'version', title: 'Version', render: ({ version }) => html`
        <span class="row">${version}${version === newest && html`<${Badge} tone="good">In effect<//>`}</span>` },
      { key: 'at', title: 'Saved', show: 'ago' }, { key: 'author', title: 'By', render: ({ author }) => authorText(author) },
      { key: 'change', title: 'Change', wide: true, sort: false, render: ({ change }) => shorten(changeText(change), CHANGE_MAX) }];
    const actions = (row) => html`
      ${row.version !== newest && html`<${Button} small icon="history" aria-label=${`Roll back to version ${row.version}`}
        onClick=${() => rollBack(row.version, newest)}>Roll back<//>`}
      <${Button} small icon="info" aria-label=${`Details of version ${row.version}`} onClick=${() => showVersion(row)}>Details<//>`;
    return html`<${Table} rows=${rows} label="Versions" rowKey="version" search="Search the history" columns=${columns}
      order=${{ key: 'version', descending: true }} actions=${actions}
      empty=${{ icon: 'history', title: 'No version yet', text: 'This node has not received the configuration of its pair.' }} />`;
  }}<//>`;
}
