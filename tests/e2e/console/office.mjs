// Fills the administration pages of a pair: a certificate, accounts and a token, settings, alerts,
// backups, and two bridges, of which one reaches the head office and one reaches nothing.
import { execFileSync } from 'node:child_process';
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import http from 'node:http';
import os from 'node:os';
import path from 'node:path';
import { Node, freePorts, listen } from './pair.mjs';

process.env.container = 'host';  // A broker in a container has no nightly backups.

const HOUR_MS = 3_600_000;
const NO_SERVER = '127.0.0.1:1';
const NEW_KEY = ['-newkey', 'ec', '-pkeyopt', 'ec_paramgen_curve:P-256', '-nodes'];

// The addresses that no sidebar or tab links to.
export const BRIDGE_PAGES = ['#/bridges/show/cloud', '#/bridges/edit/cloud'];

export class Office {
  directory = mkdtempSync(path.join(os.tmpdir(), 'tandemq-office-'));
  chat = http.createServer((request, response) => { request.resume().on('end', () => response.end()); });

  // `name` becomes part of the certificate's subject.
  constructor(name = 'Example Works') {
    this.name = name;
    this.ca = this.create('-keyout', 'ca.key', '-days', '3650', '-subj', `/O=${name}/CN=Plant CA`);
    this.write('ca.crt', this.ca);
    this.files = `cert=${this.issue('tls', 'mq.plant.example.com')}&key=${this.directory}/tls.key`;
  }

  openssl(...words) { return execFileSync('openssl', words, { cwd: this.directory, stdio: 'pipe' }); }
  create(...words) { return this.openssl('req', '-x509', ...NEW_KEY, ...words); }

  // Writes STEM.key and STEM.crt, and returns the path of the latter.
  issue(stem, host) {
    const own = this.create('-keyout', `${stem}.key`, '-days', '300', '-subj', `/O=${this.name}/CN=${host}`,
      '-CA', 'ca.crt', '-CAkey', 'ca.key', '-addext', 'basicConstraints=CA:false',
      '-addext', `subjectAltName=DNS:${host},IP:127.0.0.1`);
    return this.write(`${stem}.crt`, `${own}${this.ca}`);
  }

  // Returns the path of a PKCS #12 file with a new certificate and its key.
  pkcs12(host, passphrase) {
    return this.write('new.pfx', this.openssl('pkcs12', '-export', '-in', this.issue('new', host),
      '-inkey', 'new.key', '-passout', `pass:${passphrase}`));
  }

  write(name, text) {
    writeFileSync(path.join(this.directory, name), text, { mode: 0o600 });
    return path.join(this.directory, name);
  }

  // Returns the option of Pair.start() for a TLS listener. Both nodes use one port, at two addresses.
  async listener() {
    const [port] = await freePorts(1);
    return (node) => `--listener=mqtts://127.0.0.${node === 'a' ? 2 : 3}:${port}?${this.files}`;
  }

  async setUp(pair) {
    const node = pair.leader();
    for (const [name, role] of [['maria', 'admin'], ['jonas', 'operator'], ['night-shift', 'viewer']])
      node.ctlWithInput('not a secret\n', 'admin', 'add', name, `--role=${role}`);
    node.ctl('token', 'add', 'grafana', '--role=viewer', '--days=365');
    node.ctl('config', 'set', 'limits.max_inflight', '50');
    const chat = `http://127.0.0.1:${await listen(this.chat)}`;
    node.ctl('config', 'set', '--alerts', `--webhook=${chat}/hooks/plant`, `--smtp=smtp://${NO_SERVER}`,
      '--from=mq@example.com', '--to=oncall@example.com');
    this.noteBackups(pair);
    await this.addBridges(node);
  }

  // Writes the file that the nightly backup leaves: a success on one node, and a failure on the other.
  noteBackups({ nodes: [a, b] }) {
    const note = (node, error, hours) => writeFileSync(path.join(node.directory, 'backup.status'),
      `${Date.now() - 9 * HOUR_MS} ${error}\n${Date.now() - hours * HOUR_MS} 48300000 7d,4w\n/mnt/nas/mq\n`);
    note(a, '', 9);
    note(b, '/mnt/nas/mq cannot be written: No space left on device', 33);
  }

  async addBridges(node) {
    const [mqtt, admin] = await freePorts(2);
    this.hub = new Node(this.directory, 'hub', { mqtt, http: admin }, []);
    await this.hub.start();
    node.ctl('config', 'apply', '--bridges', this.write('bridges.conf', `[head-office]
address = mqtt://127.0.0.1:${mqtt}
topic = plant/# out 1 "" linz/
topic = orders/# in 1 "" linz/

[cloud]
address = mqtts://${NO_SERVER}
topic = plant/+/+/state out 1
`));
  }

  async stop() {
    this.chat.close();
    this.chat.closeAllConnections();
    await this.hub?.end('SIGTERM');
    rmSync(this.directory, { recursive: true });
  }
}
