// A table of a command's rows, or of given ones. On a phone each row becomes a card.
import { html } from 'htm/preact';
import { useState } from 'preact/hooks';
import { argumentOf } from '../api.js';
import { cell, count, harmless, sentence, shorten, valueOf } from './format.js';
import { Button } from './forms.js';
import { useCommand, useDebounced } from './hooks.js';
import { Empty, Loading, Notice, Search, Time, classes } from './layout.js';

const PAGE_ROWS = 100;
const SEARCHED_ROWS = 1000;  // The rows that are loaded if the browser has to search them.
const SORTED_ROWS_MAX = 10_000;  // The broker returns no more rows of a sorted list.
const CELL_MAX = 1000;  // Characters.
const NUMBERS = ['count', 'bytes', 'duration', 'seconds'];

function sorted(rows, { key, descending }) {
  const { compare } = new Intl.Collator('en', { numeric: true });
  return rows.toSorted((one, other) => {
    const [a, b] = [valueOf(one, key), valueOf(other, key)];
    if (a == null || b == null) return (a == null) - (b == null);
    return (descending ? -1 : 1) * (typeof a === 'string' ? compare(a, b) : a - b);
  });
}

const styleOf = (column) => classes(NUMBERS.includes(column.show) && 'number', column.wide && 'wide',
  column.minor && 'minor');

function Cell({ row, column }) {
  let content;
  if (column.render) content = column.render(row);
  else if (column.show === 'ago' && valueOf(row, column.key)) content = html`<${Time} at=${valueOf(row, column.key)} />`;
  else content = shorten(cell(row, column), CELL_MAX);
  const isBlank = content === '–' || content == null || content === false;
  return html`<td data-title=${column.title} class=${classes(styleOf(column), isBlank && 'blank')}>
    <div class=${column.mono ? 'mono' : null}>${content}</div></td>`;
}

function Heading({ column, order, onSort }) {
  const direction = order?.descending ? 'descending' : 'ascending';
  return html`<th scope="col" class=${styleOf(column)}
      aria-sort=${order && order.key === column.key ? direction : null}>
    ${onSort ? html`<button type="button" onClick=${onSort}>${column.title}</button>` : column.title}</th>`;
}

// Numbers and times are first sorted in descending order, as the broker sorts them.
const descendsFirst = (column) => Boolean(column?.show) && column.show !== 'text';

// Loads the rows. The broker searches, sorts and limits them as far as the command can.
function useRows({ command, args, every, rows: given, search, columns, sortsAll }, text, order, shown) {
  const wanted = useDebounced(text);
  const brokerSearches = Boolean(argumentOf(command, 'search'));
  const brokerSorts = (key) => Boolean(argumentOf(command, 'sort')?.allowed?.includes(key));
  const sorting = brokerSorts(order?.key) && { sort: order.key };
  if (sorting && argumentOf(command, 'reverse')) {
    sorting.reverse = Boolean(order.descending) !== descendsFirst(columns.find((column) => column?.key === order.key));
  }
  const needed = Math.max(shown + 1, search && !brokerSearches ? SEARCHED_ROWS : 0);
  const limit = sorting ? Math.min(needed, SORTED_ROWS_MAX) : needed;
  const all = { ...(argumentOf(command, 'limit') && !(sortsAll && order) && { limit }), ...args,
    ...(brokerSearches && wanted && { search: wanted }), ...sorting };
  const result = useCommand(command, all, { every, keep: true });
  return { ...result, rows: command ? result.rows : given, brokerSearches, brokerSorts,
    isPartial: all.limit === limit && result.received >= limit };
}

export function Table(props) {
  const { search, toolbar, actions, empty, filter, rowKey, label } = props;
  const columns = props.columns.filter(Boolean);
  const [typed, setTyped] = useState('');
  const [order, setOrder] = useState(props.order);
  const [shown, setShown] = useState(PAGE_ROWS);
  const text = typed.trim();
  const { rows: loaded, error, brokerSearches, brokerSorts, isPartial } = useRows(props, text, order, shown);

  let rows = filter ? loaded?.filter(filter) : loaded;
  if (rows && text && !brokerSearches) {
    const matches = (row, column) => column.key && cell(row, column).toLowerCase().includes(text.toLowerCase());
    rows = rows.filter((row) => columns.some((column) => matches(row, column)));
  }
  if (rows && order && !(isPartial && brokerSorts(order.key))) rows = sorted(rows, order);
  // The page never sorts a part of a list: either the broker sorts, or the page loads all rows.
  const canSort = ({ key, sort }) => key && sort !== false && (!isPartial || brokerSorts(key) || props.sortsAll);
  const sorter = (column) => canSort(column) && (() => {
    const isTurned = order?.key === column.key && (!isPartial || argumentOf(props.command, 'reverse'));
    setOrder({ key: column.key, descending: isTurned ? !order.descending : descendsFirst(column) });
  });
  const keyOf = (row, at) => (typeof rowKey === 'function' ? rowKey(row) : row[rowKey] ?? at);

  return html`<div class="table">
    ${(search || toolbar) && html`<div class="table-tools">
      ${search && html`<${Search} label=${search} value=${typed} onInput=${setTyped} />`}
      ${toolbar}</div>`}
    ${error && html`<${Notice} tone="bad">${sentence(error)}<//>`}
    ${!rows && !error && html`<${Loading} />`}
    ${rows?.length === 0 && (text ? html`<${Empty} icon="search" title=${`Nothing matches “${harmless(text)}”`} />`
    : html`<${Empty} title="Nothing here yet" ...${empty} />`)}
    ${rows?.length > 0 && html`<div class="table-rows" tabindex="0" role="group" aria-label=${label ?? 'Table'}><table>
      <thead><tr>
        ${columns.map((column) => html`
          <${Heading} column=${column} order=${sorter(column) ? order : null} onSort=${sorter(column)} />`)}
        ${actions && html`<th scope="col"><span class="unseen">Actions</span></th>`}</tr></thead>
      <tbody>${rows.slice(0, shown).map((row, at) => html`<tr key=${keyOf(row, at)}>
        ${columns.map((column) => html`<${Cell} row=${row} column=${column} />`)}
        ${actions && html`<td class="actions"><div>${actions(row)}</div></td>`}</tr>`)}</tbody></table></div>`}
    ${rows && (rows.length > shown || isPartial) && html`<div class="table-more">
      <span>${count(Math.min(shown, rows.length))} of ${isPartial ? 'more' : count(rows.length)} rows</span>
      <${Button} small onClick=${() => setShown(Math.max(shown, isPartial ? loaded.length - 1 : 0) + PAGE_ROWS)}>
        Show more<//></div>`}
  </div>`;
}
