// What the strip says of states that are hard to bring about with a real pair, and of all the others.
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { judge } from '../../../src/admin/console/shell/judge.js';

const NOW = Date.parse('2026-12-03T04:12:00Z');
const judged = (state) => ({ verdict: { state, reason: 'why', remedy: 'What to do' } });
const primary = { node: 'a', role: 'primary', failover: judged('ready') };
const standby = { node: 'b', role: 'standby', connected: true, in_sync: true };

for (const [what, status, level, title] of [
  ['a pair in order', { ...primary, peer: standby }, 'good', 'Node a serves the clients, b takes over if it fails'],
  ['the same, as the standby says it', { ...standby, node: 'b', failover: judged('ready'), peer: { ...standby, node: 'a', role: 'primary' } },
    'good', 'Node a serves the clients, b takes over if it fails'],
  ['a pair that waits for the operator', { ...primary, failover: judged('manual'), peer: standby },
    'good', 'Node a serves the clients, b is ready'],
  ['a broker without a standby', primary, 'alone', 'Node a serves the clients, without a standby'],
  ['a primary without its address', { ...primary, failover: { unreachable: 'no address' }, peer: standby },
    'bad', 'Node a is primary, but clients cannot reach it'],
  ['both serve', { ...primary, peer: { ...standby, role: 'primary' } }, 'bad', 'Both a and b serve clients'],
  ['none serves', { ...primary, role: 'standby', peer: standby }, 'bad', 'No node serves the clients'],
  ['the standby is away', { ...primary, failover: judged('absent'), peer: { address: '192.0.2.2:7411', connected: false } },
    'bad', 'Node a serves the clients, but 192.0.2.2:7411 could not take over'],
  ['the standby lacks messages', { ...primary, failover: judged('behind'), peer: standby },
    'bad', 'Node a serves the clients, but b could not take over'],
  ['the standby could not open a port',
    { ...primary, failover: judged('blocked'), peer: standby },
    'bad', 'Node a serves the clients, but b could not take over'],
]) {
  test(what, () => {
    const said = judge(status, NOW, NOW + 1000);
    assert.deepEqual([said.level, said.title], [level, title]);
    assert.equal(said.level === 'bad', Boolean(said.command && said.level !== 'good'));
  });
}

test('a silence is none before a failover has had its time', () => {
  assert.equal(judge(primary, NOW, NOW + 2900).level, 'alone');
  assert.match(judge(primary, NOW, NOW + 3100).title, /^No node has responded since /);
  assert.match(judge(primary, NOW, NOW + 3100).command, /^systemctl /);
  assert.equal(judge({ ...primary, process: { platform: 'container' } }, NOW, NOW + 3100).command, undefined);
});

test('a silence names the other node, which may be serving at another address', () => {
  assert.match(judge({ ...primary, peer: standby }, NOW, NOW + 3100).text, /only to node a, open the console of node b/);
  assert.doesNotMatch(judge(primary, NOW, NOW + 3100).text, /open the console/);
});
