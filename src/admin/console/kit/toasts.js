// Short messages in a corner. An error stays until it is dismissed.
import { signal } from '@preact/signals';
import { html } from 'htm/preact';
import { useEffect, useRef } from 'preact/hooks';
import { sentence } from './format.js';
import { Icon } from './icons.js';

const SHOWN_MS = 5000;
const SHOWN_MAX = 3;

const toasts = signal([]);
const dismiss = (one) => { toasts.value = toasts.peek().filter((other) => other !== one); };

export function toast(text, tone = 'good') {
  const one = { text, tone };
  toasts.value = [...toasts.peek().filter((other) => other.text !== text), one].slice(-SHOWN_MAX);
  if (tone !== 'bad') setTimeout(() => dismiss(one), SHOWN_MS);
}

export function Toasts() {
  const box = useRef(null);
  // The popover that was opened last lies above all dialogs.
  useEffect(() => {
    box.current.togglePopover(false);
    box.current.togglePopover(true);
  }, [toasts.value]);
  return html`<div class="toasts" popover="manual" role="status" ref=${box}>${toasts.value.map((one) => html`
    <div class=${`toast ${one.tone}`} key=${one.text}>
      <${Icon} name=${{ good: 'good', info: 'info' }[one.tone] ?? 'problems'} /><span>${sentence(one.text)}</span>
      <button class="button quiet small" aria-label="Dismiss" onClick=${() => dismiss(one)}>
        <${Icon} name="close" /></button></div>`)}</div>`;
}
