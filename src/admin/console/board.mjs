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
// The standby exports the counters too, so a chart adds up both nodes.
const total = (metric, by = 'pair') => `sum by (${by}) (${rate(metric)})`;
const least = (metric) => `min by (pair) (${one(metric)})`;

// PAIRS is 1 for each pair, even if its targets have gone, as the pods of Kubernetes do.
const PAIRS = `group by (pair) (max_over_time(${one('up', 'job="tandemq"')}[1d]))`;
const PRIMARY = `(${one('tandemq_role', 'role="primary"')} == 1)`;
const PRIMARIES = `count by (pair) ${PRIMARY}`;
const SINGLE = `(${PRIMARIES} unless ${least('tandemq_peer_connected')})`;
const PROBLEMS = `max by (pair, kind) (${one('tandemq_problems')})`;  // Both nodes know some.
// One node can report that a flag is 0. A 1 needs both nodes, exactly one of which is the primary.
const agreed = (flag) => `${flag} == 0 or (${flag} and ${PRIMARIES} == 1 `
  + `and count by (pair) (${one('tandemq_peer_connected')} == 1) > 1)`;
// increase() misses the drops before a node's first scrape, so a new primary's counter counts too.
const DROPS = one('tandemq_messages_dropped_total', 'reason=~"queue_full|disk_full"');
const LOST = `sum by (pair) (increase(${DROPS}[24h]) > 0 or ${DROPS} > 0 `
  + `and on (pair, instance) ${one('tandemq_uptime_seconds')} < 86400) or 0 * ${PRIMARIES}`;

// A panel; `queries` are pairs of a legend and an expression. The query of a tile is about the
// present: over a range, it would show the last value of a node that has since died.
function panel(builder, title, about, queries, width, height) {
  builder.title(title).description(about).datasource(SOURCE).span(width).height(height);
  queries.forEach(([legend, expression], at) => {
    const query = new DataqueryBuilder().refId(String.fromCharCode(65 + at)).datasource(SOURCE)
      .expr(expression).legendFormat(legend);
    builder.withTarget(builder instanceof Stat ? query.instant() : query);
  });
  return builder;
}

const limits = (...steps) => new ThresholdsConfigBuilder().mode(ThresholdsMode.Absolute)
  .steps(steps.map(([value, color]) => ({ value, color })));
const words = (options) => [{ type: MappingType.ValueToText, options: Object.fromEntries(
  Object.entries(options).map(([value, text]) => [value, { text }])) }];

// One value for each pair, in large letters. A pair without a value gets -1, which is red, as is
// everything else below the first of the `steps`.
function stat(title, about, query, steps, { texts = {}, legend = '{{pair}}' } = {}) {
  return panel(new Stat(), title, about, [[legend, `${query} or on (pair) -${PAIRS}`]], 4, 4)
    .colorMode(BigValueColorMode.Value).graphMode(BigValueGraphMode.None)
    .reduceOptions(new ReduceDataOptionsBuilder().calcs(['last']))
    .thresholds(limits([null, 'red'], ...steps))
    .mappings(words({ ...texts, '-1': 'unknown' })).noValue('unknown');
}

function chart(title, about, unit, ...queries) {
  return panel(new Series(), title, about, queries, 12, 8).unit(unit).min(0).fillOpacity(8);
}

const GOOD = [[1, 'green']];
export const board = new DashboardBuilder('tandemq')
  .uid('tandemq').tags(['mqtt', 'tandemq']).timezone('browser').refresh('10s').editable()
  .time({ from: 'now-6h', to: 'now' }).tooltip(DashboardCursorSync.Crosshair)
  .withVariable(new DatasourceVariableBuilder('datasource').label('Prometheus').type('prometheus'))
  .withVariable(new QueryVariableBuilder('pair').label('Pair').datasource(SOURCE)
    .query('label_values(up{job="tandemq"}, pair)').refresh(VariableRefresh.OnTimeRangeChanged)
    .includeAll(true).allValue('.*'))
  .annotation(new AnnotationQueryBuilder().name('New primary').datasource(SOURCE).iconColor('orange')
    .enable(true).expr(`max by (pair) (changes(${one('tandemq_term')}[1m])) > 0`))

  .withPanel(stat('Primary', 'The node that serves the clients. Two primaries are red.',
    `${PRIMARY} / on (pair) group_left () ${PRIMARIES} `
    + `or on (pair) label_replace(0 * ${PAIRS}, "instance", "No node", "", "")`, GOOD,
    { legend: '{{instance}}' }).textMode(BigValueTextMode.Name))
  .withPanel(stat('If a node fails now', 'Whether the clients keep a broker. To see why not, run: '
    + 'tandemqctl doctor',
  `${agreed(`${least('tandemq_serves_if_peer_dies')} * ${least('tandemq_standby_ready')}`)} or 0 * ${SINGLE}`,
  GOOD, { texts: { 0: 'no node takes over', 1: 'the other one serves' } }))
  .withPanel(stat('Standby', 'Whether acknowledged messages are on both nodes.',
    `${agreed(least('tandemq_peer_in_sync'))} or -2 * group by (pair) ${SINGLE}`, GOOD,
    { texts: { '-2': 'none', 0: 'not in sync', 1: 'in sync' } }))
  .withPanel(stat('Connections', 'Of those that are possible.',
    `max by (pair) (${one('tandemq_connections')} / ${one('tandemq_connections_max')})`,
    [[0, 'green'], [0.85, 'red']]).unit('percentunit'))
  .withPanel(stat('Problems', 'To see clients, causes and remedies, run: tandemqctl problems',
    `sum by (pair) (${PROBLEMS}) and ${PRIMARIES}`, [[0, 'green'], [1, 'orange']]))
  .withPanel(stat('Lost in 24 hours', 'Deliveries that did not happen because a queue or a disk was '
    + 'full. To see them, run: tandemqctl drops', LOST, [[0, 'green'], [1, 'red']]).decimals(0))

  .withRow(new RowBuilder('Clients'))
  .withPanel(chart('Connections', 'Clients that are connected, and sessions with those that are away.',
    'short', ['connected', one('tandemq_connections')], ['sessions', one('tandemq_sessions')]))
  .withPanel(chart('Connects a second', 'Many refused connections mean wrong passwords or an attack, '
    + 'many takeovers that two clients share an identifier.', 'cps',
  ['accepted', total('tandemq_connections_accepted_total')],
  ['refused', total('tandemq_connections_refused_total')],
  ['takeovers', total('tandemq_session_takeovers_total')]))
  .withPanel(chart('Messages from clients', '', 'mps',
    ['QoS {{qos}}', total('tandemq_messages_received_total', 'pair, qos')])
    .stacking(new StackingConfigBuilder().mode(StackingMode.Normal)))
  .withPanel(chart('Messages to clients', '', 'mps',
    ['QoS {{qos}}', total('tandemq_messages_sent_total', 'pair, qos')])
    .stacking(new StackingConfigBuilder().mode(StackingMode.Normal)))
  .withPanel(chart('Waiting messages', 'To see the clients, run: tandemqctl clients list --queues', 'short',
    ['all queues', one('tandemq_queued_messages')],
    ['deepest queue', one('tandemq_deepest_queue_messages')]))
  .withPanel(chart('Messages not delivered', 'To see clients and topics, run: tandemqctl drops',
    'mps', ['{{reason}}', `${total('tandemq_messages_dropped_total', 'pair, reason')} > 0`]))
  .withPanel(chart('Problems by kind', 'To see what to do, run: tandemqctl problems', 'short',
    ['{{kind}}', `${PROBLEMS} > 0`]))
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
