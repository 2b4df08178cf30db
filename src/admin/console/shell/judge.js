// Which node serves the clients, and whether the other node could: in sentences, and what to do if not.
import { duration, moment } from '../kit/format.js';

const TIMEOUT_MS = 3000;  // A failover may take so long before it is called a failure.

// `answeredAt` is when the last `status` came, the newest there is.
export function judge(status, answeredAt, now) {
  const silentMs = now - answeredAt;
  if (silentMs > TIMEOUT_MS) {
    const onHost = (status.process?.platform ?? 'host') === 'host';
    const hint = status.peer?.node
      ? `If its address leads only to node ${status.node}, open the console of node ${status.peer.node}. Otherwise`
      : 'If this continues';
    return {
      level: 'bad', isSilent: true, title: `No node has responded since ${moment(answeredAt)}`,
      text: `No response for ${duration(silentMs)}. This page keeps trying. ${hint}, check on both `
        + (onHost ? 'machines whether tandemqd runs, and start it:' : 'machines whether the container of tandemqd runs.'),
      command: onHost ? 'systemctl start tandemq' : undefined,
    };
  }
  const { node, role, peer, failover = {} } = status;
  const other = peer && (peer.node || peer.address);
  if (role === 'primary' && peer?.role === 'primary') {
    return {
      level: 'bad', title: `Both ${node} and ${other} serve clients`,
      text: 'Each accepts messages that the other one lacks. Repair the network between them. What '
        + 'only one of them has accepted is then kept:',
      command: 'tandemqctl diverged list',
    };
  }
  if (role !== 'primary' && peer?.role !== 'primary') {
    return {
      level: 'bad', title: 'No node serves the clients',
      text: failover.waiting_for ?? failover.reason ?? 'Both nodes wait for a decision.',
      command: peer?.connected ? 'tandemqctl promote' : 'tandemqctl doctor',
    };
  }
  const [leader, spare] = role === 'primary' ? [node, other] : [other, node];
  if (failover.unreachable) {
    return {
      level: 'bad', title: `Node ${leader} is primary, but clients cannot reach it`,
      text: `The cause: ${failover.unreachable}. On both machines, run:`, command: 'tandemqctl doctor',
    };
  }
  if (!peer) return { level: 'alone', title: `Node ${leader} serves the clients, without a standby` };
  const { state, reason, remedy } = failover.verdict;
  if (state !== 'ready' && state !== 'manual') {
    return {
      level: 'bad', title: `Node ${leader} serves the clients, but ${spare} could not take over`,
      text: `The cause: ${reason}. ${remedy}. For details, run on the machine of ${spare}:`, command: 'tandemqctl doctor',
    };
  }
  if (failover.client_ports === 'blocked') {
    return {
      level: 'bad', title: `Node ${leader} is primary, but one of its client ports is blocked`,
      text: 'Check its firewall. To see the port, run:', command: 'tandemqctl problems',
    };
  }
  if (state === 'manual') {
    return { level: 'good', title: `Node ${leader} serves the clients, ${spare} is ready`,
      text: `${spare} does not take over by itself. If ${leader} fails, run on the machine of ${spare}:`, command: 'tandemqctl promote' };
  }
  const seconds = failover.takeover_ms / 1000;
  return { level: 'good', title: `Node ${leader} serves the clients, ${spare} takes over if it fails`,
    text: seconds ? `At once if only the process dies, after ${seconds} s if the machine does.` : '' };
}
