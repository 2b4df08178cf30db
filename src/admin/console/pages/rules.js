// Access rules: edits the text of the ACL, tests the draft, and previews its effect before saving.
import {
  Badge, Button, Card, Editor, Field, Form, Loaded, Managed, Notice, Page, Table, Tabs,
  capital, conflict, formDialog, harmless, hasRole, html, link, save, selectLine, useCommand, useDebounced,
  useDraft, useRef, useState,
} from '../kit.js';
import { mergeRules } from './rules_merge.js';
import './rules.css';

const MAIN = 'acl';
const CHECK_DELAY_MS = 500;
const WARNINGS_SHOWN = 10;
const ONCE = { every: 0, keep: true };

const WHO = [['user', 'One user'], ['all', 'Every client'], ['anonymous', 'Clients without a user name']];
const RIGHTS = [['readwrite', 'May publish and receive'], ['write', 'May only publish'],
  ['read', 'May only receive'], ['deny', 'May not use it, whatever other rules allow']];
const ACTIONS = [['publish', 'Publish to'], ['receive', 'Receive from'], ['subscribe', 'Subscribe to']];
const EFFECTS = {
  stops: ['bad', 'Stops receiving'], less: ['warn', 'Receives less'], differs: ['warn', 'Loses and gains'],
  more: ['info', 'Receives more'], starts: ['info', 'Starts receiving'],
  will_refused: ['bad', 'Will is refused'], publish_refused: ['bad', 'Cannot publish'],
};
const SYNTAX = [
  ['user anna', 'The topic lines below are for this user.'],
  ['topic read hall/#', 'May receive hall and everything below it.'],
  ['topic write hall/+/set', 'May publish; + is any one level.'],
  ['topic readwrite own/#', 'May do both.'],
  ['topic deny hall/secret', 'May do neither. A deny rule always wins.'],
  ['pattern write devices/%c/#', 'For every client: %c is its client id, %u its user name.'],
  ['role viewer', 'The lines below are a set of rules with a name.'],
  ['roles viewer', 'Gives that set to the user above.'],
  ['# A comment', 'Needs a line of its own.'],
];

// Returns the text with the new rule in the right section, and the number of the rule's line.
function withRule(text, { who, user, right, topic }) {
  const lines = text ? text.replace(/\n$/, '').split('\n') : [];
  let at = 0;
  if (who === 'user') {
    at = lines.findIndex((line) => /^user\s+(.*)$/.exec(line.trim())?.[1] === user.trim()) + 1;
    if (at === 0) at = lines.push(...(lines.length > 0 ? [''] : []), `user ${user.trim()}`);
  }
  lines.splice(at, 0, `${who === 'all' ? 'pattern' : 'topic'} ${right} ${topic.trim()}`);
  return { text: `${lines.join('\n')}\n`, line: at + 1 };
}

function RuleFields() {
  const [who, setWho] = useState('user');
  return html`<${Field} name="who" label="Applies to" options=${WHO} value=${who} onInput=${setWho} />
    ${who === 'user' && html`<${Field} name="user" label="User" required autofocus />`}
    <${Field} name="topic" label="Topic" mono required placeholder="hall/press-7/#"
      hint=${`+ stands for one level, and # at the end for everything below.${
    who === 'all' ? ' %c is the client id, and %u the user name.' : ''}`} />
    <${Field} name="right" label="Access" options=${RIGHTS} />`;
}

const LineLink = ({ line, onSelect }) => html`
  <button type="button" class="rules-line" onClick=${() => onSelect(line)}>Line ${line}</button>`;

const Warnings = ({ rows, onSelect }) => rows.length > 0 && html`<${Notice} tone="warn">
  ${rows.slice(0, WARNINGS_SHOWN).map(({ line, message }) => html`<p>
    ${line > 0 && html`<${LineLink} line=${line} onSelect=${onSelect} />`}${capital(harmless(message))}.</p>`)}
  ${rows.length > WARNINGS_SHOWN && html`<p>There are more warnings.</p>`}<//>`;

// `draft` has the arguments that name the draft. The result follows it while it is edited, and is
// hidden while it is about an earlier text.
function Tester({ draft, isTyping, onSelect }) {
  const [query, setQuery] = useState(null);
  const tested = useCommand(query && 'acl test', { ...query, ...draft }, { every: 0 });
  const { record, error } = isTyping ? {} : tested;
  const test = (values) => setQuery(Object.fromEntries(Object.entries(values).filter(([, value]) => value)));
  return html`<${Card} title="Try the rules" description="Uses the text in the editor, saved or not.">
    <${Form} submit="Test" onSubmit=${test}>
      <div class="columns">
        <${Field} name="user" label="User" placeholder="Anonymous" />
        <${Field} name="client" label="Client id" placeholder="Optional" />
        <${Field} name="action" label="Wants to" options=${ACTIONS} />
        <${Field} name="topic" label="Topic" mono required placeholder="hall/press-7/state" />
      </div>
      ${error && html`<${Notice} tone="bad">${harmless(error)}<//>`}
      ${record && html`<${Notice} tone=${record.allowed ? 'good' : 'bad'} title=${record.allowed ? 'Allowed' : 'Denied'}>
        <p>${harmless(record.reason)}</p>
        ${record.login && html`<p>${harmless(record.login)}</p>`}
        ${record.rule && html`<p>${record.uses_draft && html`<${LineLink} line=${record.line} onSelect=${onSelect} />`}
          <code>${harmless(record.rule)}</code></p>`}
        ${record.uses_draft === false && html`<p>This client's listener has other rules than these.</p>`}<//>`}
    <//><//>`;
}

const Syntax = () => html`<${Card} title="How to write rules"
    description="Whatever no rule allows is denied. The order of the rules does not matter.">
  <dl class="rules-syntax">${SYNTAX.map(([line, meaning]) => html`
    <div><dt><code>${line}</code></dt><dd class="muted">${meaning}</dd></div>`)}</dl><//>`;

const EXAMPLE_COLUMNS = [
  { key: 'effect', title: 'Effect', sort: false,
    render: ({ effect }) => html`<${Badge} tone=${EFFECTS[effect][0]}>${EFFECTS[effect][1]}<//>` },
  { key: 'client', title: 'Device', render: ({ client, connected }) => `${harmless(client)}${connected ? '' : ' (offline)'}` },
  { key: 'filter', title: 'Subscription', mono: true, wide: true },
  { key: 'topic', title: 'For example', mono: true, wide: true },
];

function toneOf({ effect, warning, complete }, isAlone) {
  if (effect) return EFFECTS[effect][0];
  if (warning || !complete) return 'warn';
  return isAlone ? 'good' : null;
}

// `diff` has the rows above the preview, whose warnings are not repeated.
function Preview({ draft, diff }) {
  const show = ({ rows }) => {
    const examples = rows.filter((row) => !row.note);
    const isNew = ({ note }) => note && !diff.some(({ change }) => change?.endsWith(note));
    return html`${rows.filter(isNew).map((row) => {
      const tone = toneOf(row, examples.length === 0);
      return tone ? html`<${Notice} tone=${tone}>${row.note}<//>` : html`<p class="muted small">${row.note}</p>`;
    })}
      ${examples.length > 0 && html`<div class="rules-examples">
        <${Table} rows=${examples} columns=${EXAMPLE_COLUMNS} label="Examples of affected devices" /></div>`}`;
  };
  return html`<h3>Effect on devices</h3>
    <${Loaded} of=${useCommand('acl preview', draft, { every: 0 })}>${show}<//>`;
}

function Rules({ saved }) {
  const { item, managed } = saved;
  // The draft remembers the text that it is based on, to notice someone else's change.
  const [draft, setDraft, discard] = useDraft(`rules ${item}`, null);
  const frame = useRef(null);
  const text = draft?.text ?? saved.rules;
  const isEdited = text !== saved.rules;
  const edit = (next) => setDraft({ base: saved, ...(isEdited && draft), text: next });
  const select = (line) => selectLine(frame.current.querySelector('textarea'), line);

  const settled = useDebounced(text, CHECK_DELAY_MS);
  const typed = saved.set || settled ? { item, rules: settled } : null;
  const checked = useCommand(typed && 'acl check', typed, ONCE);
  const findings = (severity) => (typed && checked.rows ? checked.rows : []).filter((row) => row.severity === severity);
  const errors = findings('error').map(({ line, message }) => ({ line, text: `${capital(message)}.` }));

  const add = () => formDialog({ title: 'Add a rule', submit: 'Add to the draft', fields: html`<${RuleFields} />`,
    onSubmit: (values) => withRule(text, values) }).then((added) => {
    if (!added) return;
    edit(added.text);
    setTimeout(() => select(added.line));  // After the editor has the new text.
  });
  const rebase = async (ask) => {
    const [now] = await ask('acl show', { item });
    const rules = mergeRules(draft.base.rules, text, now.rules);
    if (rules === null) throw conflict('the same rules', 'Copy your new lines, discard the draft, and add them again.');
    return rules === text ? null : { rules };
  };
  const review = async () => {
    if (await save('acl set', { item, rules: text }, { title: 'Review the new rules', submit: 'Save rules', rebase,
      done: 'The rules were saved.', extra: (diff, args) => html`<${Preview} draft=${args} diff=${diff} />` })) discard();
  };

  return html`<${Managed} item=${item} />
    ${!saved.set && html`<${Notice} tone="warn" title="There are no rules yet">Every client that can log in may
      ${' '}publish and subscribe to everything. Once you save rules, everything that they do not allow is denied.<//>`}
    <div class="rules">
      <${Card} title="Rules" badge=${isEdited && html`<${Badge} tone="info">Not saved<//>`}
          actions=${!managed && html`<${Button} small icon="plus" onClick=${() => { add(); }}>Add rule<//>`}>
        <div class="stack" ref=${frame}>
          <${Editor} label="Access rules" value=${text} onInput=${edit} errors=${errors} rows=${18}
            readOnly=${Boolean(managed)} placeholder="Choose Add rule, or type rules as in the examples." />
          <${Warnings} rows=${findings('warning')} onSelect=${select} />
          ${typed && checked.error && html`<${Notice} tone="bad">The rules cannot be checked. ${harmless(checked.error)}<//>`}
          ${!managed && html`<div class="form-actions">
            <${Button} disabled=${!isEdited} onClick=${discard}>Discard changes<//>
            <${Button} primary disabled=${!isEdited || errors.length > 0} onClick=${review}>Review and save<//></div>`}
        </div><//>
      <${Tester} draft=${typed} isTyping=${settled !== text} onSelect=${select} />
    </div>
    <${Syntax} />`;
}

const tabOf = (current) => (item) => ({ current: item === current,
  label: item === MAIN ? 'Main rules' : `Port ${item.replace('.acl', '')}`,
  href: item === MAIN ? link('rules') : link('rules', item) });

export function AccessRules({ path: [item = MAIN] }) {
  const shown = useCommand('acl show', { item }, { every: 0 });
  return html`<${Page} title="Access rules" description="Which topics each client may publish to and receive."
      actions=${hasRole('admin') && html`<${Button} href=${link('settings', 'history')}>Undo a saved change<//>`}>
    <${Loaded} of=${shown}>${({ record }) => html`
      ${record.items.length > 1 && html`<${Tabs} tabs=${record.items.map(tabOf(item))} />`}
      <${Rules} key=${item} saved=${record} />`}<//><//>`;
}
