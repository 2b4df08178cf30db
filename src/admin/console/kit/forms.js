// Buttons, fields and forms. kit.js describes them.
import { html } from 'htm/preact';
import { useRef, useState } from 'preact/hooks';
import { bytes, sentence } from './format.js';
import { useUniqueId } from './hooks.js';
import { Icon } from './icons.js';
import { Notice, classes, optionOf } from './layout.js';
import { toast } from './toasts.js';

const UPLOAD_MAX = 15 * 1024 * 1024;  // Bytes. A request may have 16 MB.
const COPIED_MS = 1500;
const DOWNLOAD_MS = 60_000;

// A busy button is not disabled, because it would lose the keyboard focus.
export function Button({ primary, danger, quiet, small, icon, label, href, busy, onClick, children, ...rest }) {
  const [isPending, setPending] = useState(false);
  const isBusy = busy || isPending;
  const click = async (event) => {
    if (isBusy) return event.preventDefault();
    try {
      const result = onClick?.(event);
      if (result instanceof Promise) {
        setPending(true);
        await result.finally(() => setPending(false));
      }
    } catch (error) {
      toast(error.message, 'bad');
    }
  };
  const style = classes('button', primary && 'primary', danger && 'danger', quiet && 'quiet', small && 'small');
  const content = html`${icon && html`<${Icon} name=${icon} />`}${children}`;
  if (href) return html`<a class=${style} href=${href} aria-label=${label} ...${rest}>${content}</a>`;
  return html`<button type="button" class=${style} aria-label=${label} title=${label}
    aria-busy=${isBusy ? 'true' : null} onClick=${click} ...${rest}>${content}</button>`;
}

function inputValue(input) {
  if (input.type === 'checkbox') return input.checked;
  if (input.type !== 'number') return input.value;
  return input.value === '' ? undefined : Number(input.value);
}

export function Field({ label, hint, error, type = 'text', options, value, initial, onInput, mono, ...rest }) {
  const id = useUniqueId();
  const [typed, setTyped] = useState(null);
  const isBox = type === 'checkbox';
  // The text of a number is kept as typed, so that "1." can become "1.5".
  const isAsTyped = typed && (value === undefined || value === typed.value);
  const shown = isAsTyped ? typed.text : value ?? initial ?? (options ? optionOf(options[0] ?? '')[0] : '');
  const input = ({ target }) => {
    setTyped({ value: inputValue(target), text: isBox ? target.checked : target.value });
    onInput?.(inputValue(target));
  };
  const common = { id, class: classes(mono && 'mono'), onInput: input, 'aria-invalid': error ? 'true' : null,
    'aria-describedby': hint || error ? `${id}-hint` : null, ...rest };
  const text = { value: shown, autocomplete: 'off', autocapitalize: 'off', spellcheck: false, ...common };
  let control = html`<input type=${type} ...${text} />`;
  if (isBox) control = html`<input type="checkbox" checked=${Boolean(shown)} ...${common} />`;
  if (type === 'textarea') control = html`<textarea rows="4" ...${text} />`;
  if (options) {
    control = html`<select value=${shown} ...${common}>${options.map(optionOf).map(([one, name]) => html`
      <option value=${one}>${name}</option>`)}</select>`;
  }
  return html`<div class=${classes('field', isBox && 'checkbox')}><label for=${id}>${label}</label>${control}
    ${(error || hint) && html`<p id=${`${id}-hint`} class=${error ? 'error' : 'hint'}>${error || hint}</p>`}</div>`;
}

export function Form({ onSubmit, submit = 'Save', onCancel, actions, disabled, danger, children }) {
  const [{ isBusy, error }, setState] = useState({});
  const send = async (event) => {
    event.preventDefault();
    event.stopPropagation();
    if (isBusy) return;
    const named = [...event.currentTarget.elements].filter((input) => input.name);
    setState({ isBusy: true });
    try {
      await onSubmit(Object.fromEntries(named.map((input) => [input.name, inputValue(input)])));
      setState({});
    } catch (failure) {
      setState({ error: failure.message });
    }
  };
  return html`<form class="form" onSubmit=${send}>${children}
    ${error && html`<${Notice} tone="bad">${error.split('\n').map((line) => html`<p>${sentence(line)}</p>`)}<//>`}
    <div class="form-actions">${actions}
      ${onCancel && html`<${Button} onClick=${() => onCancel()}>Cancel<//>`}
      <${Button} type="submit" primary danger=${danger} busy=${isBusy} disabled=${disabled}>${submit}<//>
    </div></form>`;
}

export function Upload({ label = 'Choose a file', accept, onText, ...rest }) {
  const input = useRef(null);
  const load = async () => {
    const [file] = input.current.files;
    if (!file) return;
    try {
      if (file.size > UPLOAD_MAX) throw new Error(`${file.name} is larger than ${bytes(UPLOAD_MAX)}.`);
      await onText(await file.text(), file.name, file);
    } catch (error) {
      toast(error.message, 'bad');
    }
    if (input.current) input.current.value = '';  // The same file may be chosen again.
  };
  return html`<${Button} icon="upload" onClick=${() => input.current.click()} ...${rest}>${label}<//>
    <input type="file" hidden accept=${accept} ref=${input} onChange=${load} />`;
}

export function download(fileName, content) {
  const href = URL.createObjectURL(content instanceof Blob ? content : new Blob([content]));
  Object.assign(document.createElement('a'), { href, download: fileName }).click();
  setTimeout(() => URL.revokeObjectURL(href), DOWNLOAD_MS);
}

export function Copy({ text, label = 'Copy' }) {
  const [isCopied, setCopied] = useState(false);
  const copy = async () => {
    await navigator.clipboard.writeText(text);
    setCopied(true);
    setTimeout(() => setCopied(false), COPIED_MS);
  };
  return html`<${Button} small icon=${isCopied ? 'check' : 'copy'} onClick=${copy}>
    <span aria-live="polite">${isCopied ? 'Copied' : label}</span><//>`;
}

export const Command = ({ text }) => html`<div class="command"><pre class="code">${text}</pre><${Copy} text=${text} /></div>`;
