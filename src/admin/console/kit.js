// The kit from which the pages are built. A page imports everything from this file.
//
// A PAGE is a module in pages/, with rows in navigation.js and shell/views.js. It may import a
// stylesheet of its own (`import './users.css'`), with the variables of style.css. It gets `path`:
// the decoded parts of the address after its own, so #/settings/history gives ['history'].
//
//   export function Users() {
//     const add = () => formDialog({ title: 'Add a user', submit: 'Review',
//       fields: html`<${Field} name="user" label="Name" required />`,
//       onSubmit: ({ user }) => save('users add', { user }, { title: `Add ${user}` }) });
//     return html`<${Page} title="Users" description="Who may connect."
//         actions=${may('users add') && html`<${Button} primary icon="plus" onClick=${add}>Add user<//>`}>
//       <${Table} command="users list" search="Search users" rowKey="user"
//         columns=${[{ key: 'user', title: 'Name' }, { key: 'clients', title: 'Clients', show: 'count' }]}
//         empty=${{ title: 'No users yet', text: 'Each device logs in as a user.' }} /><//>`;
//   }
//
// COMMANDS (api.js, kit/hooks.js). An error has `message`, and `status` if a node responded.
//   may(name)                  true if the broker has the command and the role may run it
//   hasRole(role), session     session.value is {user, role, account, expires_at}
//   status                     status.value is the latest row of `watch --brief`; primary.value changes at a failover
//   ask(name, args)            a promise of the rows; a record is one row
//   run(name, args)            the same for a change; then everything on the page reloads, as after refresh()
//   read(name, args, onRows)   runs a command once, and passes each batch of rows as it arrives
//   request(path, body)        a promise of the raw Response of /v1/PATH; a GET without `body`
//   useCommand(name, args, {every = 5000, keep})   {rows, record, notes, error, loading, reload}. `rows`
//       is null until the first response, and omits {note} rows and the console's own clients. `error`
//       is a string. A null name asks nothing. With `every: 0` it reloads only after a change or a
//       failover. With `keep` the old rows stay while new arguments load.
//   useStream(name, args, onRows, {onOpen})   {state: 'connecting' | 'live' | 'paused', error}. It
//       reconnects after a failover, and pauses while the tab is hidden. onOpen runs before the first
//       rows of each connection. Up to three streams share the connection of `watch`, and all
//       begin again when one of them changes (kit/streams.js).
//   useDraft(key, initial)     [value, set, discard], like useState, but the value outlives a failover,
//       a visit to another page and an expired session. It follows `initial` until it is set.
//   useManaged(item)           true if a tool owns this item (config.managed); see <Managed>
//   useDebounced(value, ms)
//
// SAVING (kit/save.js)
//   save(name, args, {title, submit, extra, danger, done, rebase})   runs the dry run, shows its diff,
//       and commits with if_version; it handles a conflict and a failover. It resolves to the rows of
//       the commit, or to null if nothing was saved. It THROWS if the first dry run is refused: <Form>
//       and <Button> show that, or catch it for the editor's `errors`. `extra` is content below the
//       diff, or a function of the dry run's rows that returns it. `done` is the toast. An edit of something
//       that the page has read needs `rebase(ask)`, which runs before each dry run. It reads that thing
//       again, and returns arguments that replace those in `args`, or throws conflict(what).
//   unchanged(what, seen, read)   a `rebase` that refuses the save unless `read(ask)` still returns `seen`
//   <Diff lines />             lines of text, or {change} rows, with added and removed lines in colour
//
// LAYOUT (kit/layout.js). A `tone` is 'good', 'warn', 'bad', 'info', or absent for neutral.
//   <Page title description actions back=${[label, href]} badge>   spaces its children
//   <Card title badge description actions flush>   `flush` removes the padding, for a table or a list
//   <Tabs tabs=${[{label, href, count, current}]} />   tabs are addresses; false entries are skipped
//   <Segments label options value onInput />   a small switch between views
//   <Search label value onInput />   a search field; a <Table> has its own
//   <Facts items=${[[label, value], ...]} />   a key-value list; false entries are skipped
//   <Badge tone>, <Notice tone title actions>, <Empty icon title text action />, <Loading />
//   <Loaded of=${useCommand(...)}>${(result) => ...}<//>   the loading and error states of a result
//   <Managed item />           says that a tool owns the item, if one does
//   <Icon name />              see kit/icons.js
//   <DeviceLink client />, <TopicLink topic />, <Time at /> (as "3 min ago"), <Sentence text />
//   Classes: stack, row, columns (side by side if there is room), muted, small, mono; <pre class="code">
//
// TABLE (kit/table.js)
//   <Table command args every | rows   columns rowKey search toolbar actions empty filter order label />
//       columns: [{key, title, show, render(row), mono, wide, minor, sort: false}]. `show` is as in the
//       command table, or 'ago'. `wide` wraps long text; a phone omits `minor` columns. `search` is the
//       placeholder. The broker searches, sorts and limits if the command has the arguments `search`,
//       `sort` and `limit`. actions(row) returns buttons. `empty` has the properties of <Empty>.
//       `order` is {key, descending}. With `sortsAll`, sorting loads the whole list of a command
//       that cannot sort. The table draws its own frame, except inside <Card flush>.
//
// FORMS (kit/forms.js, kit/editor.js). onInput gets the value, not the event.
//   <Button primary danger quiet small icon label href disabled onClick>   is busy while onClick's promise
//       is pending, and shows its error as a toast. `label` names a button that has only an icon.
//   <Form onSubmit submit onCancel actions disabled danger>   calls onSubmit({name: value}), shows its error
//   <Field name label hint error type options value|initial onInput mono ...attributes />   `type` is that
//       of an input, or 'textarea'; options are strings or [value, label]. A checkbox gives a boolean,
//       and a number a number, or undefined if it is empty.
//   <Editor label value onInput errors=${[{line, text}]} rows readOnly placeholder />; lineErrors(message)
//   selectLine(textarea, line)   shows and selects a line of an editor
//   <Upload label accept onText=${(text, fileName) => ...} />, download(fileName, textOrBlob)
//   <Copy text label />, <Command text />   the latter is a shell command with a button that copies it
//
// DIALOGS (kit/dialogs.js) are functions that return promises.
//   confirm({title, text, submit, danger, action})   true if confirmed; runs `action` and shows its error
//   formDialog({title, text, fields, submit, danger, wide, onSubmit})   closes with the result of onSubmit,
//       but stays open if that is null (a cancelled save); null if cancelled
//   infoDialog(title, (close) => content)   shows something, with a Close button
//   showSecret({title, text, secret, fileName})   shows a password or a token once
//   openDialog((close) => html`<${Dialog} title wide onClose=${close}>...<//>`)   resolves to close's value
//   toast(text, tone)
//
// OTHER
//   <Plot label times series=${[{label, values}]} height format fromZero span marks onPick />
//       times in ms; null is a gap. marks: [{at, tone, title}]. A click or a drag calls onPick(since, until).
//   link(...parts), go(...parts), deviceLink(client), topicLink(topic) (#/topics/TOPIC), timelineLink(filter)
//   route, query               route.value has the parts of the address, and query.value its parameters
//   count, compact, plural, bytes, duration, moment, day, dayAndTime, ago, capital, shorten, sentence,
//       statement, changeText, cell (kit/format.js)
//   harmless(text)             makes control characters visible: use it for every name and payload
export { html } from 'htm/preact';
export { useEffect, useMemo, useRef, useState } from 'preact/hooks';
export { ask, hasRole, may, primary, read, refresh, request, run, session, status } from './api.js';
export { Dialog, confirm, formDialog, infoDialog, openDialog, showSecret } from './kit/dialogs.js';
export { Editor, lineErrors, selectLine } from './kit/editor.js';
export * from './kit/format.js';
export { Button, Command, Copy, Field, Form, Upload, download } from './kit/forms.js';
export { useCommand, useDebounced, useDraft, useManaged, useStream } from './kit/hooks.js';
export { Icon } from './kit/icons.js';
export * from './kit/layout.js';
export { Plot } from './kit/plot.js';
export * from './kit/router.js';
export { Diff, conflict, save, unchanged } from './kit/save.js';
export { Table } from './kit/table.js';
export { toast } from './kit/toasts.js';
