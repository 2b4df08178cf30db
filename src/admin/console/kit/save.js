// Saves a change of the configuration: dry run, diff, then a commit of exactly what was reviewed.
import { html } from 'htm/preact';
import { useEffect, useRef, useState } from 'preact/hooks';
import { ask, primary, refresh } from '../api.js';
import { Dialog, openDialog } from './dialogs.js';
import { capital, changeText, harmless, sentence } from './format.js';
import { Button } from './forms.js';
import { Notice } from './layout.js';
import { toast } from './toasts.js';

const TIMEOUT_MS = 120_000;  // Importing many users takes long.
const RETRY_MS = 500;
const RETRIES = 40;
const HARM = /^harm: /;  // A line about a loss, which the broker accepts only with `force`.

function DiffLine({ text }) {
  const [, sign, number, rest] = /^\s*([+-]) (?:(\d+): ?)?(.*)$/s.exec(text) ?? [];
  const verb = /^(?:\s+|\S+: )(added|removed) [^;]*$/.exec(text)?.[1];
  const kind = { '+': 'added', '-': 'removed' }[sign] ?? verb;
  const [, key, old, now] = /^(\S+): '([^']*)' to '([^']*)'$/.exec(text) ?? [];
  if (key && old !== now) {
    return [old && `- ${key} = ${old}`, now && `+ ${key} = ${now}`].map((line) => line && html`<${DiffLine} text=${line} />`);
  }
  if (!kind) return html`<div class="summary">${changeText(text.trim()).replace(/^[a-z]+ /, capital)}</div>`;
  return html`<div class=${kind}><span>${number}</span><span>${kind === 'added' ? '+' : '−'}</span>
    <span>${rest === undefined ? changeText(text.trim()) : harmless(rest.replaceAll('\t', '  '))}</span></div>`;
}

export const Diff = ({ lines }) => html`<div class="diff" tabindex="0" role="group" aria-label="Changes">
  ${lines.filter((line) => line.changed === undefined).map((line) => (typeof line === 'string' ? line : line.change))
    .filter((text) => text && !HARM.test(text)).map((text) => html`<${DiffLine} text=${text} />`)}</div>`;

// Fails as soon as another node serves the address, because a dead machine never responds.
async function askPrimary(name, args) {
  const abort = new AbortController();
  const asked = primary.peek();
  const stop = primary.subscribe((now) => now !== asked && abort.abort());
  return ask(name, args, AbortSignal.any([abort.signal, AbortSignal.timeout(TIMEOUT_MS)])).finally(stop);
}

const isRefusal = (error) => error.status < 500;

// Runs a command that only reads, and returns its rows. It waits for a failover to end.
async function askPatiently(name, args = {}) {
  for (let tries = 1; ; ++tries) {
    try {
      return await askPrimary(name, args);
    } catch (error) {
      if (tries === RETRIES || (isRefusal(error) && error.status !== 409)) throw error;
      await new Promise((resolve) => { setTimeout(resolve, RETRY_MS); });
    }
  }
}

const currentVersion = async () => (await askPatiently('config version'))[0].version;

// The error for a save that would undo the work of someone else.
export const conflict = (what, advice = 'Cancel, and begin again with the current state.') => Object.assign(
  new Error(`Someone else has changed ${what} meanwhile, and saving would undo that. ${advice}`), { status: 409 });

export const unchanged = (what, seen, read) => async (askRows) => {
  if (await read(askRows) !== seen) throw conflict(what);
};

async function dryRun(name, args, version) {
  const rows = await askPrimary(name, { ...args, dry_run: true, if_version: version });
  const isUnchanged = rows.some((row) => row.changed === false);
  const harm = rows.filter((row) => HARM.test(row.change)).map((row) => row.change.replace(HARM, '')).join(' ');
  return { args, version, rows, isUnchanged, harm };
}

// The version was read before `rebase` runs, so the broker refuses the plan after any later change.
async function makePlan(name, args, rebase, version) {
  const replaced = await rebase?.(askPatiently).catch((error) => { refresh(); throw error; });
  return { ...await dryRun(name, { ...args, ...replaced }, version),
    notice: replaced && ['warn', 'Someone else has saved a change meanwhile. It is kept, and yours is added to it.'] };
}

// Finds out what a failed commit has left. Returns the next plan, with a notice for the user.
async function recover(name, args, rebase, plan, error) {
  const isUnsure = !isRefusal(error) || /outcome is unknown/.test(error.message);
  const failed = (text) => ({ ...plan, notice: ['bad', text] });
  try {
    const version = await currentVersion();
    if (version === plan.version) {
      if (error.needsForce) return await dryRun(name, plan.args, version);  // The harm is new.
      return isUnsure ? { ...plan, notice: ['warn', 'The connection was lost, and nothing was saved. Try again.'] }
        : failed(error.message);
    }
    const repeated = isUnsure && await dryRun(name, plan.args, version);
    if (repeated.isUnchanged) return repeated;
    const next = await makePlan(name, args, rebase, version);
    return { ...next, notice: ['warn', isUnsure
      ? 'The connection was lost, and the change may have been saved. Saving again would change this:'
      : 'Someone else has changed the configuration meanwhile. Review the changes again.'] };
  } catch (again) {
    return failed(isUnsure ? 'The connection was lost, and the change may have been saved: see the history '
      + `in Settings. ${again.message}` : again.message);
  }
}

function Review({ name, args, first, options, close }) {
  const { title = 'Review the changes', submit = 'Save', done = 'Saved.', extra } = options;
  const [plan, setPlan] = useState(first);
  const danger = options.danger || Boolean(plan.harm);
  const [isBusy, setBusy] = useState(false);
  const buttons = useRef(null);
  useEffect(() => buttons.current.children[danger ? 0 : 1].focus({ preventScroll: true }), []);
  const finish = (rows, text) => { toast(text); close(rows); };
  const commit = async () => {
    setBusy(true);
    try {
      const rows = await askPrimary(name, { ...plan.args, if_version: plan.version, ...(plan.harm && { force: true }) });
      // This line says whether both nodes have the change.
      const outcome = rows.findLast((row) => /^version \d+ is in effect/.test(row.change))?.change;
      finish(rows, outcome ? `${done.replace(/\.?$/, '.')} ${capital(outcome)}.` : done);
    } catch (error) {
      const next = await recover(name, args, options.rebase, plan, error);
      if (next.isUnchanged) finish(next.rows, 'The change is in effect.');
      else setPlan(next);
    }
    setBusy(false);
    refresh();
  };
  return html`<${Dialog} title=${title} wide locked=${isBusy} onClose=${close}><div class="form">
    ${plan.notice && html`<${Notice} tone=${plan.notice[0]}>${sentence(plan.notice[1])}<//>`}
    <${Diff} lines=${plan.rows} />
    ${plan.harm && html`<${Notice} tone="bad">${plan.harm}<//>`}
    <div class="stack" key=${plan.version}>${typeof extra === 'function' ? extra(plan.rows, plan.args) : extra}</div>
    <div class="form-actions" ref=${buttons}>
      <${Button} disabled=${isBusy} onClick=${() => close()}>Cancel<//>
      <${Button} primary danger=${danger} onClick=${commit}>${submit}<//>
    </div></div><//>`;
}

export async function save(name, args = {}, options = {}) {
  const plan = async () => makePlan(name, args, options.rebase, await currentVersion());
  // A failover may interrupt the dry run, which is safe to repeat.
  const first = await plan().catch((error) => (isRefusal(error) ? Promise.reject(error) : plan()));
  if (first.isUnchanged) {
    toast('There is nothing to save: this is already in effect.', 'info');
    return null;
  }
  return openDialog((close) => html`
    <${Review} name=${name} args=${args} first=${first} options=${options} close=${close} />`);
}
