// The frame around every page: the navigation, the pair's verdict, the search and the account.
import { useErrorBoundary } from 'preact/hooks';
import {
  Button, Empty, Icon, Notice, Page, classes, hasRole, html, link, route, status, useEffect, useRef,
} from '../kit.js';
import { Dialogs, closeDialogs } from '../kit/dialogs.js';
import { isVisible } from '../kit/hooks.js';
import { Logo } from '../kit/icons.js';
import { NAVIGATION } from '../navigation.js';
import { Account } from './account.js';
import { openProblems, useWatch, verdict } from './pair_state.js';
import { Search } from './search.js';
import { VIEWS } from './views.js';

const PAGES = NAVIGATION.flatMap((group) => group.pages);
const currentPage = () => PAGES.find(({ path }) => path === route.value[0]);
const focusPage = () => document.querySelector('main').focus({ preventScroll: true });

function ProblemCount() {
  const open = openProblems.value?.length;
  return open > 0 && html`<span class="counter warn">${open}<span class="unseen"> open</span></span>`;
}

function Navigation({ onChoose }) {
  const groups = NAVIGATION.map(({ group, pages }) => [group, pages.filter(({ role }) => hasRole(role))]);
  return html`<nav aria-label="Pages">${groups.map(([group, pages]) => pages.length > 0 && html`
    <div role="group" aria-label=${group || null}>${group && html`<p aria-hidden="true">${group}</p>`}
      ${pages.map(({ path, title, icon }) => html`
        <a href=${link(path)} aria-current=${path === route.value[0] ? 'page' : null} onClick=${onChoose}>
          <${Icon} name=${icon} />${title}${path === 'problems' && html`<${ProblemCount} />`}</a>`)}
    </div>`)}</nav>`;
}

// Replaces the sidebar on a narrow screen.
function Menu() {
  const drawer = useRef(null);
  const close = () => drawer.current.close();
  return html`<span class="menu">
      <${Button} quiet icon="menu" label="Menu" onClick=${() => drawer.current.showModal()} /></span>
    <dialog class="drawer" aria-label="Menu" ref=${drawer}
        onClick=${({ target }) => target === drawer.current && close()}>
      <div><div class="brand"><${Logo} /><${Button} quiet icon="close" label="Close the menu" onClick=${close} /></div>
        <${Navigation} onChoose=${() => { close(); focusPage(); }} /></div></dialog>`;
}

function Verdict() {
  const { level = 'unknown', title = 'Connecting…' } = verdict.value ?? {};
  const page = currentPage()?.title ?? 'Not found';
  // A hidden page asks for nothing, so its title must not say that all is well.
  const tab = level === 'bad' ? `⚠ ${title}` : `${page} · tandemq`;
  useEffect(() => { document.title = isVisible.value ? tab : 'tandemq'; }, [tab, isVisible.value]);
  return html`<div class=${`verdict ${level}`} role="status"><a href=${link('')}>${title}</a></div>`;
}

function Remedy() {
  const { level, text, command } = verdict.value ?? {};
  return level === 'bad' && html`<p class="remedy">${text} ${command && html`<code>${command}</code>`}</p>`;
}

function Content({ row }) {
  const [error] = useErrorBoundary((thrown) => console.error(thrown));
  if (error) {
    return html`<${Page} title=${row.title}>
      <${Notice} tone="bad" title="This page has failed. Reload it.">${String(error)}<//><//>`;
  }
  if (row && hasRole(row.role)) return html`<${VIEWS[row.path]} path=${route.value.slice(1)} />`;
  return html`<${Page} title=${row?.title ?? 'Not found'}>
    <${Empty} title=${row ? `This page needs the role ${row.role}` : 'There is no such page'}
      action=${html`<${Button} href=${link('')}>Go to the overview<//>`} /><//>`;
}

// Dims the page while its data is stale.
const Main = ({ children }) => html`
  <main tabindex="-1" class=${classes(verdict.value?.isSilent && 'stale')}>${children}</main>`;

function Watcher() {
  useWatch();
  return null;
}

const Source = () => status.value && html`<p class="source">Served by node ${status.value.node}</p>`;

export function Shell() {
  const [path] = route.value;
  useEffect(() => { scrollTo(0, 0); }, [path]);
  useEffect(() => closeDialogs, []);
  return html`<${Watcher} /><div class="shell">
    <nav class="skip" aria-label="Shortcut"><${Button} onClick=${focusPage}>Skip to content<//></nav>
    <aside class="sidebar" aria-label="Sidebar">
      <div class="brand"><${Logo} /></div><${Navigation} onChoose=${focusPage} /><${Source} /></aside>
    <header class="top">
      <div class="bar"><${Menu} /><${Verdict} />
        <${Search} pages=${PAGES.filter(({ role }) => hasRole(role))} /><${Account} /></div>
      <${Remedy} /></header>
    <${Main}><${Content} key=${path} row=${currentPage()} /><//>
  </div><${Dialogs} />`;
}
