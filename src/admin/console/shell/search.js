// The search field of the top bar. It finds pages, devices and topics; "/" focuses it.
import {
  Icon, deviceLink, harmless, html, link, shorten, topicLink, useCommand, useDebounced, useEffect, useRef,
  useState,
} from '../kit.js';

const RESULTS_MAX = 20;
const NAME_MAX = 100;

const resultOf = ({ client, topic, connected }) => (client
  ? { icon: 'devices', name: client, kind: connected ? 'Connected' : 'Offline', href: deviceLink(client) }
  : { icon: 'topics', name: topic, kind: 'Topic', href: topicLink(topic) });

export function Search({ pages }) {
  const input = useRef(null);
  const [typed, setTyped] = useState('');
  const [chosen, setChosen] = useState(0);
  const text = typed.trim();
  const wanted = useDebounced(text, 300);  // `find` reads all names.
  const { rows, error } = useCommand(wanted ? 'find' : null, { text: wanted, limit: RESULTS_MAX }, { every: 0 });
  const found = wanted === text ? rows : null;
  const results = !text ? [] : [
    ...pages.filter(({ title }) => title.toLowerCase().startsWith(text.toLowerCase()))
      .map(({ icon, title, path }) => ({ icon, name: title, kind: 'Page', href: link(path) })),
    ...(found ?? []).map(resultOf)];

  useEffect(() => {
    const focus = (event) => {
      if (event.key !== '/' || event.target.closest('input, textarea, select, dialog')) return;
      event.preventDefault();
      input.current.focus();
    };
    addEventListener('keydown', focus);
    return () => removeEventListener('keydown', focus);
  }, []);
  useEffect(() => { document.getElementById(`found-${chosen}`)?.scrollIntoView({ block: 'nearest' }); }, [chosen]);

  const open = ({ href }) => {
    location.hash = href;
    document.querySelector('main').focus();
  };
  const onKey = (event) => {
    const step = { ArrowDown: 1, ArrowUp: results.length - 1 }[event.key];
    if (event.key === 'Escape') setTyped('');
    if (event.key === 'Enter' && results[chosen]) open(results[chosen]);
    if (step === undefined || results.length === 0) return;
    event.preventDefault();
    setChosen((chosen + step) % results.length);
  };
  let note = error ?? (found ? results.length === 0 && 'No device or topic has this in its name.' : 'Searching…');
  if (found?.length >= RESULTS_MAX) note = 'There may be more. Type more of the name.';
  return html`<div class="search finder" role="search"><${Icon} name="search" />
    <input ref=${input} role="combobox" aria-label="Find a device or topic" placeholder="Find a device or topic"
      autocomplete="off" spellcheck=${false} aria-expanded=${String(results.length > 0)} aria-controls="found"
      aria-activedescendant=${results[chosen] && `found-${chosen}`} value=${typed} onKeyDown=${onKey}
      onInput=${({ target }) => { setTyped(target.value); setChosen(0); }} onBlur=${() => setTyped('')} />
    <kbd aria-hidden="true">/</kbd>
    <div class="popup" hidden=${!text} onMouseDown=${(event) => event.preventDefault()}>
      <div id="found" role="listbox" aria-label="Results">${results.map((one, at) => html`
        <div id=${`found-${at}`} role="option" aria-selected=${String(at === chosen)} onClick=${() => open(one)}>
          <${Icon} name=${one.icon} /><span>${harmless(shorten(one.name, NAME_MAX))}</span><small>${one.kind}</small>
        </div>`)}</div>
      <p role="status">${note}</p></div></div>`;
}
