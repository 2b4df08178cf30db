// The form of a bridge writes the text that it has read, except for what was edited.
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { bridgeText, hasSameServers, parseBridge, pemValue }
  from '../../../src/admin/console/pages/bridges_text.js';

const LINES = ['[west]', 'address = mqtts://w', 'topic = a/#  out 1 "" "p q/"', 'topic = b in 0 demand',
  'user = u', 'password = (stored)'];
const stored = parseBridge(['[east]', 'user = e', ...LINES, '[north]', 'user = n'], 'west');

test('an unedited bridge keeps its text', () => {
  assert.equal(bridgeText(stored), `${LINES.join('\n')}\n`);
  assert.equal(parseBridge(LINES, 'east'), null);
});

test('an edited topic is quoted as needed, and an empty value is left out', () => {
  const topics = stored.topics.map((topic) => ({ ...topic, qos: '2', raw: undefined }));
  assert.equal(bridgeText({ ...stored, topics, values: { user: '', retain: 'false' } }),
    '[west]\naddress = mqtts://w\ntopic = a/# out 2 "" "p q/"\ntopic = b in 2 demand\nretain = false\n');
});

test('another address or CA needs the password again', () => {
  assert.ok(hasSameServers({ ...stored, topics: [] }, stored));
  assert.ok(!hasSameServers({ ...stored, addresses: ['mqtts://w', 'mqtts://x'] }, stored));
  assert.ok(!hasSameServers({ ...stored, values: { 'tls.ca': 'x' } }, stored));
});

test('the key in the file of a certificate is not uploaded with it', () => {
  const block = (kind) => `-----BEGIN ${kind}-----\nAAAA\n-----END ${kind}-----\n`;
  const both = block('EC PRIVATE KEY') + block('CERTIFICATE');
  assert.equal(atob(pemValue(both, 'CERTIFICATE')), block('CERTIFICATE'));
  assert.equal(atob(pemValue(both, 'PRIVATE KEY')), block('EC PRIVATE KEY'));
  assert.throws(() => pemValue('text', 'CERTIFICATE'), /no certificate/);
});
