// The frame of a page and the parts that only display something. kit.js describes them.
import { html } from 'htm/preact';
import { useEffect } from 'preact/hooks';
import { ago, count, dayAndTime, harmless, sentence, shorten } from './format.js';
import { useManaged } from './hooks.js';
import { Icon } from './icons.js';
import { deviceLink, topicLink } from './router.js';

const NAME_MAX = 100;  // Characters. A topic may have 65,535.
const TONE_ICONS = { good: 'good', warn: 'problems', bad: 'problems' };

export const classes = (...names) => names.filter(Boolean).join(' ');
// Takes a string or [value, label].
export const optionOf = (option) => (Array.isArray(option) ? option : [option, option]);

let isFirstPage = true;

export function Page({ title, description, actions, back, badge, children }) {
  // After a link has replaced the page, the eye and the keyboard continue at its beginning.
  useEffect(() => {
    if (isFirstPage) {
      isFirstPage = false;
    } else if (document.activeElement === document.body) {
      scrollTo(0, 0);
      document.querySelector('main').focus({ preventScroll: true });
    }
  }, []);
  return html`<div class="page">
    <div class="page-head">
      <div>
        ${back && html`<a class="back" href=${back[1]}><${Icon} name="left" />${back[0]}</a>`}
        <div class="row"><h1>${title}</h1>${badge}</div>
        ${description && html`<p>${description}</p>`}
      </div>
      ${actions && html`<div class="row">${actions}</div>`}
    </div>
    ${children}</div>`;
}

export const Card = ({ title, badge, description, actions, flush, children }) => html`
  <section class=${classes('card', flush && 'flush')}>
    ${(title || actions) && html`<div class="card-head">
      <div>${title && html`<div class="row"><h2>${title}</h2>${badge}</div>`}
        ${description && html`<p>${description}</p>`}</div>
      ${actions && html`<div class="row">${actions}</div>`}</div>`}
    <div class="card-body">${children}</div>
  </section>`;

export const Tabs = ({ tabs }) => html`<nav class="tabs" aria-label="Views of this page">
  ${tabs.filter(Boolean).map((tab) => html`<a href=${tab.href} aria-current=${tab.current ? 'page' : null}>
    ${tab.label}${tab.count > 0 && html`<span class="counter">${count(tab.count)}</span>`}</a>`)}</nav>`;

export const Segments = ({ label, options, value, onInput }) => html`
  <div class="segments" role="group" aria-label=${label}>${options.map(optionOf).map(([one, text]) => html`
    <button type="button" aria-pressed=${String(one === value)} onClick=${() => onInput(one)}>${text}</button>`)}
  </div>`;

export const Search = ({ label, value, onInput }) => html`<div class="search"><${Icon} name="search" />
  <input type="search" placeholder=${label} aria-label=${label} autocomplete="off" autocapitalize="off"
    spellcheck=${false} value=${value} onInput=${({ target }) => onInput(target.value)} /></div>`;

export const Facts = ({ items }) => html`<dl class="facts">${items.filter(Boolean).map(([label, value]) => html`
  <div><dt>${label}</dt><dd>${value == null || value === '' ? '–' : value}</dd></div>`)}</dl>`;

export const Badge = ({ tone, children }) => html`<span class=${classes('badge', tone)}>${children}</span>`;

export const Notice = ({ tone = 'info', title, actions, children }) => html`
  <div class=${`notice ${tone}`} role=${tone === 'bad' ? 'alert' : 'status'}>
    <${Icon} name=${TONE_ICONS[tone] ?? 'info'} />
    <div>${title && html`<strong>${title}</strong>`}${children}</div>
    ${actions && html`<div class="row">${actions}</div>`}</div>`;

export const Empty = ({ icon = 'info', title, text, action }) => html`<div class=${`empty with-${icon}`}>
  <${Icon} name=${icon} /><strong>${title}</strong>${text && html`<p>${text}</p>`}${action}</div>`;

export const Loading = () => html`
  <div class="loading" role="status" aria-label="Loading"><i /><i /><i /></div>`;

export const Loaded = ({ of: result, children }) => html`
  ${result.error && html`<${Notice} tone="bad">${sentence(result.error)}<//>`}
  ${result.rows ? children(result) : !result.error && html`<${Loading} />`}`;

export const Managed = ({ item }) => useManaged(item) && html`
  <${Notice} title="Managed by a deployment tool">Change this where it is deployed from, such as
    ${' '}Kubernetes or Ansible. The setting <code>config.managed</code> lists <code>${item}</code>.<//>`;

const nameOf = (text) => harmless(shorten(text, NAME_MAX));
export const DeviceLink = ({ client }) => (client
  ? html`<a class="name" href=${deviceLink(client)}>${nameOf(client)}</a>` : '–');
export const TopicLink = ({ topic }) => (topic
  ? html`<a class="name mono" href=${topicLink(topic)}>${nameOf(topic)}</a>` : '–');

export const Time = ({ at }) => (at
  ? html`<time title=${dayAndTime(at)}>${ago(at)}</time>` : '–');

// Shows a message of the broker. A command at its end is set as code.
export function Sentence({ text }) {
  const [, words, command] = /^(.*?: )((?:sudo )?(?:tandemqctl|systemctl) .*)$/.exec(sentence(text)) ?? [];
  return command ? html`${words}<code>${command}</code>` : sentence(text);
}
