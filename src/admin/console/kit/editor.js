// A plain text editor with line numbers. Errors mark their lines, and are listed below the text.
import { html } from 'htm/preact';
import { useMemo, useRef, useState } from 'preact/hooks';
import { harmless } from './format.js';
import { useUniqueId } from './hooks.js';

const LINE_PX = 20;  // As in kit.css.
const NUMBERS_DRAWN = 120;  // More than fit on a screen: a file may have 100,000 lines.

// Splits an error message into [{line, text}]. It recognizes "line 3: ..." and "acl:3: ...".
export const lineErrors = (message) => (message ?? '').split('\n').filter(Boolean).map((text) => {
  const [, line, rest] = /(?:\bline |\S:)(\d+): (.*)/.exec(text) ?? [];
  return line ? { line: Number(line), text: rest } : { text };
});

export function selectLine(area, line) {
  const lines = area.value.split('\n');
  const start = lines.slice(0, line - 1).reduce((sum, text) => sum + text.length + 1, 0);
  area.focus();
  area.setSelectionRange(start, start + (lines[line - 1]?.length ?? 0));
  area.scrollTop = (line - 3) * LINE_PX;
}

export function Editor({ label, value = '', onInput, errors = [], rows = 18, readOnly, ...rest }) {
  const id = useUniqueId();
  const area = useRef(null);
  const [top, setTop] = useState(0);
  const lines = useMemo(() => value.split('\n'), [value]);
  const first = Math.floor(top / LINE_PX);
  const numbers = lines.slice(first, first + NUMBERS_DRAWN).map((_, at) => first + at + 1);
  const wrong = new Set(errors.map((error) => error.line));
  return html`<div class="editor">
    <div class="editor-text">
      <div class="editor-lines" aria-hidden="true" style=${{ top: `${first * LINE_PX - top}px` }}>
        ${numbers.map((line) => html`<div class=${wrong.has(line) ? 'wrong' : null}><span>${line}</span></div>`)}
      </div>
      <textarea ref=${area} aria-label=${label} rows=${rows} wrap="off" value=${value} readOnly=${readOnly}
        spellcheck=${false} autocapitalize="off" autocomplete="off" aria-describedby=${id}
        aria-invalid=${errors.length > 0 ? 'true' : null} onInput=${({ target }) => onInput?.(target.value)}
        onScroll=${({ target }) => setTop(Math.max(target.scrollTop, 0))} ...${rest} />
    </div>
    <div id=${id} class="editor-errors" role="status">${errors.map(({ line, text }) => html`<p>
      ${line > 0 && html`<button type="button" onClick=${() => selectLine(area.current, line)}>Line ${line}</button>`}
      ${harmless(text)}</p>`)}</div></div>`;
}
