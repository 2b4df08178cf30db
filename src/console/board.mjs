// The board for Grafana: who serves, whether the other node could, and what clients get. Its queries
// expect the scrape job of etc/prometheus/tandemq.scrape.yml.
import { AnnotationQueryBuilder, DashboardBuilder, DashboardCursorSync, DatasourceVariableBuilder,
  MappingType, QueryVariableBuilder, RowBuilder, ThresholdsConfigBuilder, ThresholdsMode,
  VariableRefresh } from '@grafana/grafana-foundation-sdk/dashboard';
import { BigValueColorMode, BigValueGraphMode, BigValueTextMode, ReduceDataOptionsBuilder,
  StackingConfigBuilder, StackingMode } from '@grafana/grafana-foundation-sdk/common';
import { DataqueryBuilder } from '@grafana/grafana-foundation-sdk/prometheus';
import { PanelBuilder as Stat } from '@grafana/grafana-foundation-sdk/stat';
import { PanelBuilder as Series } from '@grafana/grafana-foundation-sdk/timeseries';

const SOURCE = { type: 'prometheus', uid: '${datasource}' };
const PAIR = 'pair=~"$pair"';
const one = (metric, labels = '') => `${metric}{${PAIR}${labels && `,${labels}`}}`;
const rate = (metric, labels) => `rate(${one(metric, labels)}[$__rate_interval])`;
const quantile = (part, metric, by) =>
  `histogram_quantile(${part}, sum by (${by}) (${rate(`${metric}_bucket`)}))`;

// A panel; `queries` are pairs of a legend and an expression.
function panel(builder, title, about, queries, width, height) {
  builder.title(title).description(about).datasource(SOURCE).span(width).height(height);
  queries.forEach(([legend, expression], at) => builder.withTarget(new DataqueryBuilder()
    .refId(String.fromCharCode(65 + at)).datasource(SOURCE).expr(expression).legendFormat(legend)));
  return builder;
}

const limits = (...steps) => new ThresholdsConfigBuilder().mode(ThresholdsMode.Absolute)
  .steps(steps.map(([value, color]) => ({ value, color })));
const words = (options) => [{ type: MappingType.ValueToText, options: Object.fromEntries(
  Object.entries(options).map(([value, text]) => [value, { text }])) }];

// One value in large letters. What is not there is as bad as what is wrong.
function stat(title, about, query, steps, legend = '') {
  return panel(new Stat(), title, about, [[legend, query]], 4, 4)
    .colorMode(BigValueColorMode.Value).graphMode(BigValueGraphMode.None)
    .reduceOptions(new ReduceDataOptionsBuilder().calcs(['lastNotNull']))
    .thresholds(limits(...steps));
}

function chart(title, about, unit, ...queries) {
  return panel(new Series(), title, about, queries, 12, 8).unit(unit).min(0).fillOpacity(8);
}

const GOOD = [[null, 'red'], [1, 'green']];
export const board = new DashboardBuilder('tandemq')
  .uid('tandemq').tags(['mqtt', 'tandemq']).timezone('browser').refresh('10s').editable()
  .time({ from: 'now-6h', to: 'now' }).tooltip(DashboardCursorSync.Crosshair)
  .withVariable(new DatasourceVariableBuilder('datasource').label('Prometheus').type('prometheus'))
  .withVariable(new QueryVariableBuilder('pair').label('Pair').datasource(SOURCE)
    .query('label_values(up{job="tandemq"}, pair)').refresh(VariableRefresh.OnTimeRangeChanged)
    .includeAll(true).allValue('.*'))
  .annotation(new AnnotationQueryBuilder().name('New primary').datasource(SOURCE).iconColor('orange')
    .enable(true).expr(`max by (pair) (changes(${one('tandemq_term')}[1m])) > 0`))

  .withPanel(stat('Primary', 'The node that serves the clients.',
    `${one('tandemq_role', 'role="primary"')} == 1`, GOOD, '{{instance}}')
    .textMode(BigValueTextMode.Name).noValue('No node'))
  .withPanel(stat('If a node fails now', 'Whether the clients keep a broker. To see why not, run: '
    + 'tandemqctl doctor', `min by (pair) (${one('tandemq_serves_if_peer_dies')})`, GOOD)
    .mappings(words({ 0: 'no node takes over', 1: 'the other one serves' })).noValue('unknown'))
  .withPanel(stat('Standby', 'Whether acknowledged messages are on both nodes.',
    `min by (pair) (${one('tandemq_peer_in_sync')})`, GOOD)
    .mappings(words({ 0: 'not in sync', 1: 'in sync' })).noValue('none'))
  .withPanel(stat('Connections', 'Of those that are possible.',
    `${one('tandemq_connections')} / ${one('tandemq_connections_max')}`,
    [[null, 'green'], [0.85, 'red']]).unit('percentunit'))
  .withPanel(stat('Problems', 'To see clients, causes and remedies, run: tandemqctl problems',
    `sum by (pair) (${one('tandemq_problems')})`, [[null, 'green'], [1, 'orange']]))
  .withPanel(stat('Lost in 24 hours', 'Deliveries that did not happen because a queue or a disk was '
    + 'full. To see them, run: tandemqctl drops', 'sum by (pair) (increase('
    + `${one('tandemq_messages_dropped_total', 'reason=~"queue_full|disk_full"')}[24h]))`,
  [[null, 'green'], [1, 'red']]).decimals(0))

  .withRow(new RowBuilder('Clients'))
  .withPanel(chart('Connections', 'Clients that are connected, and sessions with those that are away.',
    'short', ['connected', one('tandemq_connections')], ['sessions', one('tandemq_sessions')]))
  .withPanel(chart('Connects a second', 'Many refused connections mean wrong passwords or an attack, '
    + 'many takeovers that two clients share an identifier.', 'cps',
  ['accepted', rate('tandemq_connections_accepted_total')],
  ['refused', rate('tandemq_connections_refused_total')],
  ['takeovers', rate('tandemq_session_takeovers_total')]))
  .withPanel(chart('Messages from clients', '', 'mps',
    ['QoS {{qos}}', rate('tandemq_messages_received_total')])
    .stacking(new StackingConfigBuilder().mode(StackingMode.Normal)))
  .withPanel(chart('Messages to clients', '', 'mps',
    ['QoS {{qos}}', rate('tandemq_messages_sent_total')])
    .stacking(new StackingConfigBuilder().mode(StackingMode.Normal)))
  .withPanel(chart('Waiting messages', 'To see the clients, run: tandemqctl queue list', 'short',
    ['all queues', one('tandemq_queued_messages')],
    ['deepest queue', one('tandemq_deepest_queue_messages')]))
  .withPanel(chart('Messages not delivered', 'To see clients and topics, run: tandemqctl drops',
    'mps', ['{{reason}}', `${rate('tandemq_messages_dropped_total')} > 0`]))
  .withPanel(chart('Problems by kind', 'To see what to do, run: tandemqctl problems', 'short',
    ['{{kind}}', `${one('tandemq_problems')} > 0`]))
  .withPanel(chart('Bridges: waiting messages', 'Messages that the other site has not acknowledged.',
    'short', ['{{bridge}}', one('tandemq_bridge_queued_messages')]))

  .withRow(new RowBuilder('Nodes'))
  .withPanel(chart('Time until an acknowledgement may leave', 'The log is on the disk, and on the '
    + 'standby as replication.mode asks.', 's',
  ['half', quantile(0.5, 'tandemq_commit_duration_seconds', 'pair, le')],
  ['99 of 100', quantile(0.99, 'tandemq_commit_duration_seconds', 'pair, le')]))
  .withPanel(chart('Time to force the log to the disk', 'Above 50 ms the disk is too slow.', 's',
    ['{{instance}}, 99 of 100', quantile(0.99, 'tandemq_fsync_duration_seconds', 'instance, le')]))
  .withPanel(chart('Records that the standby lacks', '', 'short',
    ['{{instance}}', one('tandemq_replication_lag_records')]))
  .withPanel(chart('Memory', '', 'bytes', ['{{instance}}', one('tandemq_resident_memory_bytes')]))
  .withPanel(chart('Free disk', 'Below store.low_bytes new messages are refused.', 'bytes',
    ['{{instance}}', one('tandemq_disk_free_bytes')],
    ['{{instance}}, store.low_bytes', one('tandemq_disk_low_bytes')]))
  .build();
