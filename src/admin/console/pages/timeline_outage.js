// The report of one outage: its cause and length, the devices that did not return, and what the nodes did.
import {
  Button, Card, DeviceLink, Empty, Facts, Loaded, Notice, Page, Table, capital, count, dayAndTime, duration, harmless, html,
  link, plural, sentence, timelineLink,
} from '../kit.js';
import { EventList, Notes, linkAround, timeArgument, useEvents } from './timeline_events.js';
import { beginsOutage, headingOf } from './timeline_words.js';

const ROUNDING_MS = 20;  // The entries of one outage are converted to wall time separately.
const STEPS_MS = 10_000;
const SEQUEL_MS = 7 * 86_400_000;  // Messages are set aside when the failed node returns.
const ROWS_MAX = 1000;
const MISSING_MAX = 20_000;

const between = (since, until) => ({ since: timeArgument(since), until: timeArgument(until) });
const lengthText = (ms) => (ms < 60_000 ? `${(ms / 1000).toFixed(2)} s` : duration(ms));

function Missing({ outage: { at }, expected }) {
  const missing = useEvents({ ...between(at - ROUNDING_MS, at + ROUNDING_MS), kind: 'missing', limit: MISSING_MAX }, { every: 0 });
  const named = missing.rows?.filter(({ subject }) => subject);
  return html`<${Card} flush title=${`${plural(expected, 'device')} did not return`}
      description="They were connected before the outage. The timeline of a device shows whether it came back later.">
    <${Loaded} of=${missing}>${() => html`
      ${named.length < expected && html`<${Notice}>The timeline has the names of only ${count(named.length)} of them.<//>`}
      ${named.length > 0 && html`<${Table} rows=${named} label="Missing devices" search="Search devices" order=${{ key: 'subject' }}
        columns=${[{ key: 'subject', title: 'Device', render: ({ subject }) => html`<${DeviceLink} client=${subject} />` }]}
        actions=${({ subject }) => html`
          <${Button} small icon="history" href=${timelineLink({ client: subject, since: at - STEPS_MS })}>Timeline<//>`} />`}`}<//><//>`;
}

function returnText({ clients_before: before }, returned) {
  if (!returned) return 'No count has been recorded yet';
  const { code, clients_back: back, clients_back_ms: ms } = returned;
  return `${count(back)} of ${count(before)}${ms === undefined ? '' : `, within ${lengthText(ms)} of its start`}${
    code === 'clients_awaited' ? '; the next outage ended the count' : ''}`;
}

function Report({ outage }) {
  const { at, downtime_ms: length, accuracy, clients_before: before } = outage;
  const later = useEvents({ ...between(at + 1, at + length + SEQUEL_MS), kind: 'outage', limit: ROWS_MAX });
  const steps = useEvents({ ...between(at - STEPS_MS, at + length + STEPS_MS), kind: 'role,outage,change', limit: ROWS_MAX });
  // The next outage may be dated before the last entry about this one, so the node and the term decide.
  const own = later.rows?.filter(({ node, term }) => node === outage.node && term === outage.term) ?? [];
  const sequel = own.slice(0, own.some(beginsOutage) ? own.findIndex(beginsOutage) : undefined);
  const returned = sequel.find((row) => row.clients_back !== undefined);
  const setAside = sequel.findLast((row) => row.set_aside)?.set_aside;
  return html`<${Notice} tone=${headingOf(outage).tone}>${sentence(outage.text)}<//>
    <${Card} title="Summary"><${Loaded} of=${later}>${() => html`<${Facts} items=${[
    ['Began', dayAndTime(at)], ['Ended', `${dayAndTime(at + length)}, when node ${harmless(outage.node)} served`],
    ['Length', capital(`${accuracy === 'measured' ? '' : `${accuracy} `}${lengthText(length)}`)],
    ['Devices before', before === undefined ? 'Not known' : count(before)],
    before > 0 && ['Devices back', returnText(outage, returned)],
    ['Set aside', setAside ? plural(setAside, 'acknowledged message') : 'Nothing was recorded']]} />`}<//><//>
    ${returned?.code === 'clients_missing' && html`<${Missing} outage=${outage} expected=${before - returned.clients_back} />`}
    <${Card} flush title="What the nodes did"><${Loaded} of=${steps}>${({ rows }) => html`<${EventList} isInReport rows=${rows} />`}<//><//>`;
}

// Shows the last outage that began by the time `at`.
export function Outage({ at }) {
  const found = useEvents({ until: timeArgument(at + ROUNDING_MS), kind: 'outage', limit: ROWS_MAX }, { every: 0 });
  const outage = found.rows?.findLast(beginsOutage);
  return html`<${Page} title="Outage report" back=${['Timeline', link('timeline')]} actions=${outage && html`
      <${Button} icon="history" href=${linkAround(outage.at, outage.at + outage.downtime_ms)}>Everything around it<//>`}>
    <${Loaded} of=${found}>${({ notes }) => (outage ? html`<${Report} outage=${outage} />`
    : html`<${Notes} notes=${notes} /><${Card}><${Empty} icon="history" title="This outage is not in the timeline" /><//>`)}<//><//>`;
}
