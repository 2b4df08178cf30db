// Overview: the picture of the pair, the load in charts, the worst problems and recent events.
import './overview.css';
import { Card, Empty, Loaded, Loading, Page, html, link, status, useCommand, useEffect } from '../kit.js';
import { needsFullStatus, pollInterval, problems } from '../shell/pair_state.js';
import { FirstDevice } from './devices_first.js';
import { Load } from './overview_load.js';
import { PairPicture } from './overview_pair.js';
import { ProblemList } from './problems.js';
import { EventList, useEvents } from './timeline_events.js';

const STATUS_MS = 20_000;
const PROBLEMS_SHOWN = 3;
const EVENTS_SHOWN = 4;

const ViewAll = ({ label, href }) => html`<a class="small" href=${href} aria-label=${label}>View all</a>`;

const WorstProblems = () => html`<${Card} title="Problems" flush
    actions=${html`<${ViewAll} label="View all problems" href=${link('problems')} />`}>
  <${Loaded} of=${problems.value}>${({ rows }) => html`
    <${ProblemList} brief rows=${rows.filter((one) => !one.resolved).slice(0, PROBLEMS_SHOWN)} />`}<//><//>`;

function RecentEvents() {
  const events = useEvents({ kind: 'outage,problem,change', limit: EVENTS_SHOWN }, { every: pollInterval(STATUS_MS) });
  return html`<${Card} title="Recent events" flush
      actions=${html`<${ViewAll} label="View all events" href=${link('timeline')} />`}>
    <${Loaded} of=${events}>${({ rows }) => (rows.length === 0
    ? html`<${Empty} icon="history" title="No events" text="Outages, problems and changes appear here." />`
    : html`<${EventList} rows=${rows} />`)}<//><//>`;
}

const Pair = ({ details }) => (status.value?.lsn !== undefined
  ? html`<${PairPicture} status=${status.value} details=${details} />` : html`<${Card}><${Loading} /><//>`);

export function Overview() {
  const { record: details } = useCommand('status', {}, { every: pollInterval(STATUS_MS) });
  useEffect(() => {
    needsFullStatus.value = true;
    return () => { needsFullStatus.value = false; };
  }, []);
  return html`<${Page} title="Overview">
    <${FirstDevice} details=${details} /><${Pair} details=${details} /><${Load} details=${details} />
    <div class="columns even"><${WorstProblems} /><${RecentEvents} /></div><//>`;
}
