// A small plant at a real pair, for pictures: presses, ovens and meters, their consumers, Sparkplug
// nodes, the faults that such a plant has, and what its administrators have set up.
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import os from 'node:os';
import path from 'node:path';
import { Office } from './office.mjs';
import { Pair, debian } from './pair.mjs';

const mqtt = debian('mqtt');
const PASSWORD = 'not a secret';
const USERS = ['machines', 'edge', 'scada', 'historian', 'andon'];
const RULES = `# Machines publish their own values, and read their own commands.
user machines
topic write plant/#
topic read commands/#

user edge
topic readwrite spBv1.0/#

user scada
topic readwrite #

# These only read.
user historian
topic read plant/#

user andon
topic read plant/#
`;
const PERSISTENT = { clean: false, properties: { sessionExpiryInterval: 7 * 86_400 } };

const wave = (middle, swing, phase) => Number((middle + swing * Math.sin(Date.now() / 9000 + phase)
  + swing * (Math.random() - 0.5) / 3).toFixed(1));
// Each has a name, a number of machines, a period in ms, a last topic level and a payload.
const MACHINES = [
  ['press', 14, 500, 'cycle', (at) => JSON.stringify({ force_kn: wave(182, 9, at), oil_c: wave(54, 2, at), ok: true })],
  ['oven', 4, 1000, 'temperature', (at) => String(wave(218, 5, at))],
  ['meter', 6, 2000, 'power', (at) => JSON.stringify({ kw: wave(41, 12, at), volts: wave(400, 3, at) })],
];

// Returns a Sparkplug B payload with a seq below 128, and with the metric bdSeq = 0.
const sparkplugPayload = (seq) => Buffer.from(
  [0x12, 11, 0x0a, 5, ...Buffer.from('bdSeq'), 0x20, 8, 0x58, 0, 0x18, seq]);

export class Plant {
  clients = [];
  timers = [];

  static async start() {
    const plant = new Plant();
    plant.directory = mkdtempSync(path.join(os.tmpdir(), 'tandemq-plant-'));
    const [users, rules] = ['users', 'acl'].map((name) => path.join(plant.directory, name));
    writeFileSync(users, USERS.map((user) => `${user}:${PASSWORD}\n`).join(''), { mode: 0o600 });
    writeFileSync(rules, RULES, { mode: 0o600 });
    plant.office = new Office();
    plant.pair = await Pair.start(`--users.file=${users}`, `--auth.acl_file=${rules}`, '--limits.max_queued_messages=200',
      await plant.office.listener());
    await plant.office.setUp(plant.pair);
    plant.port = plant.pair.leader().port;
    await plant.startConsumers();
    await plant.startMachines();
    await plant.startSparkplug();
    await plant.startFaults();
    return plant;
  }

  // Resolves when the broker has accepted or refused the client.
  connect(clientId, username, options = {}) {
    const client = mqtt.connect({ host: '127.0.0.1', port: this.port, clientId, username, password: PASSWORD,
      protocolVersion: 5, reconnectPeriod: 0, ...options });
    this.clients.push(client);
    return new Promise((resolve) => { for (const event of ['connect', 'error']) client.on(event, () => resolve(client)); });
  }

  every(ms, act) { this.timers.push(setInterval(act, ms)); }

  async startConsumers() {
    for (const [name, user] of [['historian', 'historian'], ['scada-1', 'scada'], ['andon-board', 'andon']]) {
      const consumer = await this.connect(name, user, PERSISTENT);
      await new Promise((resolve) => { consumer.subscribe('plant/#', { qos: 1 }, resolve); });
    }
    this.clients.at(-1).end();  // The andon board is switched off, and its queue fills.
  }

  async startMachines() {
    for (const [kind, count, period, level, payload] of MACHINES) {
      for (let at = 1; at <= count; ++at) {
        const name = `${kind}-${String(at).padStart(2, '0')}`;
        const topic = `plant/hall-${1 + (at % 3)}/${name}`;
        const machine = await this.connect(name, 'machines');
        machine.subscribe(`commands/${name}/#`, { qos: 1 });
        machine.publish(`${topic}/state`, 'running', { qos: 1, retain: true });
        this.every(period + 37 * at, () => machine.connected && machine.publish(`${topic}/${level}`, payload(at), { qos: 1 }));
        for (let past = 0; past < 10; ++past) machine.publish(`${topic}/${level}`, payload(at), { qos: 1 });
      }
    }
  }

  async startSparkplug() {
    const state = (online) => ({ topic: 'spBv1.0/STATE/scada', qos: 1, retain: true,
      payload: JSON.stringify({ online, timestamp: 1 }) });
    const host = await this.connect('scada-host', 'scada', { will: state(false) });
    await new Promise((resolve) => { host.subscribe('spBv1.0/#', { qos: 1 }, resolve); });
    host.publish(state(true).topic, state(true).payload, { qos: 1, retain: true });
    for (const [node, ...devices] of [['paint-line', 'booth', 'dryer'], ['packing', 'scale', 'labeller'], ['boiler', 'burner']]) {
      const topic = (kind, ...device) => ['spBv1.0', 'plant', kind, node, ...device].join('/');
      const edge = await this.connect(`edge-${node}`, 'edge', { will: { topic: topic('NDEATH'), payload: sparkplugPayload(0), qos: 1 } });
      let seq = 0;
      const send = (...where) => new Promise((resolve) => { edge.publish(topic(...where), sparkplugPayload(seq++), resolve); });
      await send('NBIRTH');
      for (const device of devices) await send('DBIRTH', device);
      for (const device of devices) await send('DDATA', device);
      if (node === 'boiler') edge.stream.end();  // Its cable is pulled.
    }
  }

  async startFaults() {
    await this.connect('scanner-2', 'machines', { password: 'mistyped' });
    (await this.connect('agv-07', 'machines')).publish('fleet/agv-07/position', '12,40', { qos: 1 }, () => {});
    (await this.connect('service-laptop', 'scada')).end();
  }

  async stop() {
    this.timers.forEach(clearInterval);
    for (const client of this.clients) client.end(true);
    await this.pair.stop();
    await this.office.stop();
    rmSync(this.directory, { recursive: true });
  }
}
