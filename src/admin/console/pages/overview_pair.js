// The picture of the pair: who serves the clients, whether the other node would take over, and the
// parts on which that depends.
import {
  Badge, Button, Icon, Notice, ago, bytes, capital, confirm, count, duration, harmless, html, may, plural, run,
  sentence, toast,
} from '../kit.js';
import { verdict } from '../shell/pair_state.js';

// Returns the nodes in the order of their names, so that a failover does not move them.
function nodesOf({ node, role, peer, failover }, details) {
  const state = failover?.verdict.state;
  const standby = { ready: ['good', 'Standby', 'Ready to take over'], manual: ['warn', 'Standby', 'Waits to be promoted'] }[state]
    ?? ['bad', 'Standby', 'Cannot take over'];
  const describe = (name, its, more) => {
    const serving = failover?.unreachable ? ['bad', 'Primary', 'Unreachable for clients'] : ['good', 'Primary', 'Serves the clients'];
    const [tone, title, text] = its === 'primary' ? serving : standby;
    return { name, tone, title, text, more, serves: its === 'primary' };
  };
  const known = details?.node === node && details.role === role ? details : {};
  const own = describe(node, role, [known.version && `Version ${known.version}`,
    role === 'primary' && known.uptime_ms > 0 && `Serving for ${duration(known.uptime_ms)}`]);
  if (!peer) return [own];
  const name = peer.node;
  const other = peer.connected ? describe(name, peer.role, [peer.version && `Version ${peer.version}`, peer.address])
    : { name, tone: 'bad', title: 'Offline', text: 'Not connected', more: [peer.address] };
  return peer.node && peer.node < node ? [other, own] : [own, other];
}

const NodeBox = ({ name, tone, title, text, more, serves }) => html`
  <div class=${`node ${tone} ${serves ? 'serves' : ''}`}>
    <div class="node-name"><${Icon} name="server" /><strong>${name ? `Node ${harmless(name)}` : 'Other node'}</strong>
      <${Badge} tone=${serves ? 'info' : undefined}>${title}<//></div>
    <p class="node-state">${text}</p>
    <p class="muted">${more.filter(Boolean).map((part) => html`<span>${part}</span>`)}</p></div>`;

function Link({ status: { peer, replication }, toLeft }) {
  const share = replication.full_sync && replication.full_sync.rows / Math.max(replication.full_sync.estimated_rows, 1);
  let [tone, title, text] = ['warn', 'Catching up', `${plural(replication.lag_records, 'record')} behind`];
  if (replication.full_sync) [title, text] = ['Copying all data', `${count(Math.min(share, 1) * 100)} %`];
  if (peer.in_sync) [tone, title, text] = ['good', 'In sync', 'Replication'];
  if (!peer.connected) [tone, title, text] = ['bad', 'No link', 'Replication'];
  return html`<div class=${`link ${tone} ${toLeft ? 'to-left' : ''}`}><strong>${title}</strong><i /><span>${text}</span></div>`;
}

function addressPart({ vip, relay }) {
  if (!vip && relay) return ['globe', 'Client address', relay.problem ? 'bad' : 'good', 'Either node', relay.problem ?? 'The standby relays'];
  if (!vip) return ['globe', 'Virtual IP', 'neutral', 'Not set up', 'The broker moves no address'];
  const name = vip.address ?? vip.kubernetes_service;
  const label = vip.address ? 'Virtual IP' : 'Kubernetes Service';
  return ['globe', label, vip.problem ? 'bad' : 'good', name, vip.problem ?? 'Follows the primary'];
}

function witnessPart({ witness, failover: { gateway } }) {
  if (witness) {
    const works = witness.available && witness.writable;
    const label = witness.address ? `Witness ${witness.address.split('/')[0]}` : 'Witness';
    if (!works) return ['witness', label, 'bad', 'Unavailable', witness.problem ?? 'It has not responded yet'];
    return ['witness', label, witness.problem ? 'warn' : 'good', 'Reachable', witness.problem ?? 'Prevents two primaries'];
  }
  if (!gateway) return ['witness', 'Witness', 'neutral', 'Not set up', 'The nodes decide by heartbeats'];
  return ['witness', 'Gateway', gateway.reachable ? 'good' : 'bad', gateway.reachable ? 'Reachable' : 'No reply',
    'A node without it stands down'];
}

function followerParts({ followers = [] }) {
  if (followers.length === 0) return [['backups', 'Follower', 'neutral', 'None', 'No copy at another site']];
  return followers.map(({ node, connected, in_sync: inSync, lag_bytes: lag, seen_ms_ago: seen }) => {
    if (!connected) return ['backups', `Follower ${node}`, 'bad', 'Offline', `Last seen ${duration(seen)} ago`];
    return ['backups', `Follower ${node}`, inSync ? 'good' : 'warn', inSync ? 'In sync' : 'Catching up', `${bytes(lag)} behind`];
  });
}

function takeoverPart({ failover: { last_takeover: last } }) {
  return ['history', 'Last takeover', 'plain', last ? capital(ago(last.at)) : 'None',
    last ? last.text : 'Since this node started'];
}

const Parts = ({ status }) => html`<ul class="pair-parts">
  ${[addressPart(status), witnessPart(status), ...followerParts(status), takeoverPart(status)]
    .map(([icon, label, tone, value, text]) => html`<li class=${tone}><${Icon} name=${icon} />
      <div><span>${harmless(label)}</span><strong>${value}</strong><span>${capital(sentence(text))}</span></div></li>`)}</ul>`;

const switchOver = (nodes) => confirm({
  title: `Switch over to node ${nodes.find((node) => !node.serves).name}?`, submit: 'Switch over',
  text: 'The standby becomes the primary. All clients reconnect, and no message is lost. '
    + 'If the switchover fails, the current primary keeps serving.',
  action: async () => toast(`Node ${(await run('switchover'))[0].to} is now the primary.`),
});

// Each wire leads from the clients to a node.
const WIRES = { 1: ['M50 0V32'], 2: ['M50 0V16H19V32', 'M50 0V16H81V32'] };

export function PairPicture({ status, details }) {
  const { level, text, command, isSilent } = verdict.value;
  const nodes = nodesOf(status, details)
    .map((node) => (isSilent ? { ...node, tone: 'neutral', title: 'Unknown', text: 'No response', serves: false } : node));
  const differing = status.peer?.different_settings;
  const maySwitch = may('switchover') && !isSilent && status.failover?.verdict.may_switch;
  const wires = nodes.map((node, at) => [node.serves, WIRES[nodes.length][at]]).sort(([a], [b]) => Boolean(a) - Boolean(b));
  let summary = status.peer ? 'The pair needs attention.' : 'This broker has no standby. If it fails, clients wait until it is back.';
  if (level === 'good') summary = html`${status.failover.verdict.state === 'ready' && 'The standby takes over by itself. '}${text} ${command && html`<code>${command}</code>`}`;
  return html`<section class="card">
    <div class="card-head"><div><h2>${status.peer ? 'The pair' : 'The broker'}</h2><p>${summary}</p></div>
      ${maySwitch && html`<${Button} icon="swap" onClick=${() => switchOver(nodes)}>Switch over<//>`}</div>
    <div class=${`pair of-${nodes.length}`}>
      <div class="pair-clients"><${Icon} name="devices" />
        ${details?.connections == null || isSilent ? 'Clients' : plural(details.connections, 'client')}</div>
      <svg class="wires" viewBox="0 0 100 32" preserveAspectRatio="none" aria-hidden="true">
        ${wires.map(([serves, path]) => html`<path d=${path} class=${serves ? 'used' : null} />`)}</svg>
      <${NodeBox} ...${nodes[0]} />
      ${status.peer && html`${isSilent ? html`<div />` : html`<${Link} status=${status} toLeft=${nodes[1].serves} />`}
        <${NodeBox} ...${nodes[1]} />`}
      ${differing && html`<${Notice} tone="warn" title="Settings differ between the nodes">
        Make them the same on both: ${differing.join(', ')}<//>`}
    </div>
    ${status.peer && !isSilent && html`<${Parts} status=${status} />`}</section>`;
}
