// Modal dialogs. They stack, so a form can stay open below the diff of its change.
import { signal } from '@preact/signals';
import { html } from 'htm/preact';
import { useLayoutEffect, useRef } from 'preact/hooks';
import { Button, Copy, Form, download } from './forms.js';
import { useUniqueId } from './hooks.js';
import { Notice, classes } from './layout.js';

const open = signal([]);
let lastKey = 0;

export const openDialog = (draw) => new Promise((resolve) => {
  const opener = document.activeElement;
  const key = ++lastKey;
  const close = (result = null) => {
    open.value = open.peek().filter((one) => one.key !== key);
    resolve(result);
    // The opener is inert until the dialog has left the document.
    setTimeout(() => {
      const next = opener?.isConnected ? opener : document.querySelector('main');
      if (document.activeElement === document.body) next?.focus({ preventScroll: true });
    });
  };
  open.value = [...open.peek(), { key, close, View: () => draw(close) }];
});

export const closeDialogs = () => open.peek().forEach((one) => one.close());
export const Dialogs = () => open.value.map(({ key, View }) => html`<${View} key=${key} />`);

// While it is `locked`, Escape does not close the dialog.
export function Dialog({ title, wide, locked, onClose, children }) {
  const id = useUniqueId();
  const dialog = useRef(null);
  useLayoutEffect(() => dialog.current.showModal(), []);
  // A browser closes a dialog at the second Escape, even if the first one was refused.
  const closed = () => (locked ? dialog.current?.showModal() : onClose());
  return html`<dialog ref=${dialog} class=${classes('dialog', wide && 'wide')} aria-labelledby=${id}
      onCancel=${(event) => locked && event.target === dialog.current && event.preventDefault()} onClose=${closed}>
    <h2 id=${id}>${title}</h2>${children}</dialog>`;
}

export const formDialog = ({ title, text, fields, submit, danger, wide, onSubmit }) => openDialog((close) => {
  const send = async (values) => {
    const result = await onSubmit(values);
    if (result !== null) close(result ?? true);
  };
  return html`<${Dialog} title=${title} wide=${wide} onClose=${close}>
    <${Form} submit=${submit} danger=${danger} onSubmit=${send} onCancel=${close}>
      ${text && html`<div class="muted">${text}</div>`}${fields}<//><//>`;
});

export const confirm = async ({ submit = 'Confirm', action, ...rest }) => Boolean(await formDialog(
  { ...rest, submit, onSubmit: async () => { await action?.(); } }));

export const infoDialog = (title, draw) => openDialog((close) => html`
  <${Dialog} title=${title} wide onClose=${close}><div class="form">${draw(close)}
    <div class="form-actions"><${Button} onClick=${() => close()}>Close<//></div></div><//>`);

export const showSecret = ({ title, text, secret, fileName }) => openDialog((close) => html`
  <${Dialog} title=${title} locked><div class="form">
    ${text && html`<div class="muted">${text}</div>`}
    <pre class="code secret" tabindex="0">${secret}</pre>
    <div class="row"><${Copy} text=${secret} />
      ${fileName && html`<${Button} small icon="download" onClick=${() => download(fileName, secret)}>Download<//>`}
    </div>
    <${Notice} tone="warn">Copy it now. It is shown only once.<//>
    <div class="form-actions"><${Button} primary onClick=${() => close(true)}>Done<//></div>
  </div><//>`);
