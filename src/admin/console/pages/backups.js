// Backups: the nightly backups of each node, and the download of a new one.
import {
  Badge, Button, Card, Command, Facts, Field, Loaded, Notice, Page, Time, bytes, formDialog, harmless, html,
  plural, read, sentence, session, statement, useCommand, useDraft,
} from '../kit.js';

const STATES = { ok: ['good', 'Backed up'], pending: ['info', 'No backup yet'], failed: ['bad', 'Failed'],
  overdue: ['bad', 'Overdue'], unscheduled: ['warn', 'Not scheduled'], container: [null, 'In a container'],
  unknown: ['warn', 'Unknown'] };
const PERIODS = { d: 'day', w: 'week', m: 'month' };

const kept = (keep) => keep.replace(/(\d+)([dwm])/g, (_, number, unit) => plural(Number(number), PERIODS[unit]))
  .replaceAll(',', ', ');

function Advice({ state, reason, attempted_at: at }) {
  if (state === 'unscheduled') {
    return html`<p>Run this on the node, with a directory on another machine. It makes a backup now and every night.</p>
      <${Command} text="sudo tandemqctl backup schedule /mnt/nas/mq --keep=7d,4w" />`;
  }
  if (state === 'container') {
    return html`<p>For nightly backups, let cron or a Kubernetes CronJob run this in the container, and save its
      ${' '}output. Those backups do not appear here.</p><${Command} text="tandemqctl backup create -" />`;
  }
  if (state === 'unknown') return html`<${Notice} tone="warn">${statement(reason)}<//>`;
  if (state !== 'failed' && state !== 'overdue') return null;
  return html`<${Notice} tone="bad">${state === 'failed'
    ? html`The last attempt, <${Time} at=${at} />, has failed: ${sentence(reason)}.`
    : html`The last attempt was <${Time} at=${at} />. The machine may have been off, or its timer is stopped.`}<//>
    <p>To try again, run this on the node:</p><${Command} text="sudo systemctl start tandemq-backup" />`;
}

function NodeBackups({ row }) {
  const [tone, label] = STATES[row.state] ?? STATES.unknown;
  return html`<${Card} title=${`Node ${harmless(row.node)}`}
      badge=${html`<${Badge} tone=${row.connected ? tone : 'warn'}>${row.connected ? label : 'Not connected'}<//>`}>
    <div class="stack">
      ${!row.connected && row.state !== 'unknown' && html`<p class="muted">This is its last report.</p>`}
      ${row.attempted_at && html`<${Facts} items=${[
    ['Last backup', row.succeeded_at ? html`<${Time} at=${row.succeeded_at} />, ${bytes(row.bytes)}` : 'None yet'],
    ['Schedule', 'Every night between 01:00 and 02:00'],
    ['Directory', harmless(row.directory)],
    ['Kept for', harmless(kept(row.keep))]]} />`}
      <${Advice} ...${row} /></div><//>`;
}

// Resolves when the broker has accepted the password. The browser then saves the file by itself,
// and the command's rows tell how far that is.
const startDownload = (password, setProgress) => new Promise((resolve, reject) => {
  let progress = null;
  const update = (part) => { progress = { ...progress, ...part }; setProgress(progress); };
  const onRows = (rows) => {
    if (!progress) update({ state: 'copying' });
    resolve();
    for (const row of rows) {
      if (row.url) Object.assign(document.createElement('a'), { href: `.${row.url}`, download: row.file }).click();
      update(row);
    }
  };
  read('backup download', { password }, onRows).then(() => {
    if (progress.state !== 'done') throw new Error('The broker has ended the download.');
  }).catch((error) => (progress ? update({ state: 'failed', error: error.message }) : reject(error)));
});

function Progress({ state, file, sent = 0, bytes: size, error }) {
  if (state === 'failed') {
    return html`<${Notice} tone="bad" title="The download has failed">${sentence(error)}
      ${file && ' Do not use the file unless your browser lists it as complete.'}<//>`;
  }
  if (state === 'done') {
    return html`<${Notice} tone="good" title=${`${file} has been sent`}>
      It has ${bytes(size)}. Check that your browser has saved it, and keep it in a safe place.<//>`;
  }
  return html`<${Notice} title=${state === 'copying' ? 'Making and verifying the backup' : `Downloading ${file}`}>
    <p>Keep this tab open.</p><progress aria-label="Progress" ...${size ? { value: sent, max: size } : {}} /><//>`;
}

export function Backups() {
  const nodes = useCommand('backup status');
  const [progress, setProgress] = useDraft('backup download', null);
  const isBusy = Boolean(progress) && progress.state !== 'done' && progress.state !== 'failed';
  const ask = () => {
    formDialog({ title: 'Download a backup', submit: 'Download',
      text: 'The file holds all messages, password hashes and private keys, and is not encrypted. The download is audited.',
      fields: session.value.account && html`<${Field} name="password" type="password" label="Your password"
        autocomplete="current-password" required />`,
      onSubmit: ({ password }) => startDownload(password, setProgress) });
  };
  return html`<${Page} title="Backups" description="A standby protects against a broken machine. A backup also protects against a mistake."
      actions=${html`<${Button} primary icon="download" disabled=${isBusy} onClick=${ask}>Download a backup<//>`}>
    ${progress && html`<${Progress} ...${progress} />`}
    <${Loaded} of=${nodes}>${({ rows }) => html`<div class="columns">
      ${rows.toSorted((a, b) => a.node.localeCompare(b.node)).map((row) => html`<${NodeBackups} key=${row.node} row=${row} />`)}
    </div>`}<//>
    <${Card} title="Restoring"><div class="stack">
      <p>A download holds sessions, queues, retained messages, users, access rules, certificates and bridges. Unlike a
        ${' '}nightly backup, it lacks the settings of the machine. To restore it, copy it to a node and run:</p>
      <${Command} text="sudo tandemqctl backup restore FILE --config=current" /></div><//>
  <//>`;
}
