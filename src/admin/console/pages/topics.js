// The page Topics: the live tree, and beside it the topic that the address names.
import {
  Button, Card, Empty, Loaded, Notice, Page, Search, harmless, html, may, plural, shorten, topicLink, useCommand,
  useDebounced, useState,
} from '../kit.js';
import { Detail, publishDialog } from './topics_detail.js';
import { useTopicStore } from './topics_store.js';
import { Tree } from './topics_tree.js';
import './topics.css';

const RESULTS_MAX = 100;
const NAME_MAX = 200;
const FIND_EVERY_MS = 3000;  // A topic that is not retained becomes known with its next message.

function Found({ text, onChoose }) {
  const wanted = useDebounced(text, 300);  // `find` reads all names.
  const found = useCommand('find', { text: wanted, topics: true, limit: RESULTS_MAX }, { every: FIND_EVERY_MS });
  return html`<div class="topics-found"><${Loaded} of=${found}>${({ rows }) => html`
    <p class="muted small" role="status">${rows.length >= RESULTS_MAX ? `The first ${RESULTS_MAX} topics`
    : plural(rows.length, 'topic')} with this text in the name. Payloads are not searched.
      ${' '}Press Enter to go to exactly this path.</p>
    <ul>${rows.map(({ topic }) => html`<li key=${topic}>
      <a class="mono" href=${topicLink(topic)} onClick=${onChoose}>${harmless(shorten(topic, NAME_MAX))}</a></li>`)}
    </ul>`}<//></div>`;
}

export function Topics({ path }) {
  const selected = path.length > 0 ? path.join('/') : null;
  const store = useTopicStore();
  const [filter, setFilter] = useState('');
  const jump = (event) => {
    event.preventDefault();
    if (filter) location.hash = topicLink(filter.replace(/\/#?$/, ''));
    setFilter('');
  };
  return html`<${Page} title="Topics"
      description="Retained messages, and everything that is published while this page is open."
      actions=${may('publish') && html`<${Button} primary icon="send" onClick=${() => { publishDialog({}); }}>Publish<//>`}>
    ${store.error && html`<${Notice} tone="bad">${store.error}<//>`}
    ${store.leftOut && html`<${Notice} tone="warn" title="Some topics are left out">There are more topics than the
      ${' '}broker keeps track of. A missing topic appears with its next message while its branch is open.
      ${' '}Retained messages and the rates of branches are complete.<//>`}
    <div class="topics">
      <${Card} flush>
        <form class="topics-filter" onSubmit=${jump}>
          <${Search} label="Find a topic, or go to a path" value=${filter} onInput=${setFilter} /></form>
        ${filter ? html`<${Found} text=${filter} onChoose=${() => setFilter('')} />`
    : html`<${Tree} store=${store} selected=${selected} />`}
      <//>
      ${selected === null
    ? html`<${Card}><${Empty} icon="topics" title="Select a topic" text=${may('topics follow')
      ? 'See its value, a plot and its recent messages. A branch shows the messages of all topics below it.'
      : 'See its rate and its subscribers.'} /><//>`
    : html`<${Detail} key=${selected} topic=${selected} row=${store.rowOf(selected)} />`}
    </div><//>`;
}
