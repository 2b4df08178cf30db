// The picture of the web console in README: a small plant, some minutes after its start.
import { setTimeout as sleep } from 'node:timers/promises';
import { Browser, Pair, debian, until } from './pair.mjs';

const mqtt = debian('mqtt');
const MACHINES = 40;
const MINUTES = Number(process.env.MINUTES ?? 6);
const FILE = new URL('../../docs/console.png', import.meta.url).pathname;

const pair = await Pair.start('--limits.max_queued_messages=500');
const browser = await Browser.start();
const clients = [];
function client(clientId, options = {}) {
  const one = mqtt.connect({ host: '127.0.0.1', port: pair.leader().port, clientId, protocolVersion: 5,
    reconnectPeriod: 1000, ...options });
  one.on('error', () => {});
  clients.push(one);
  return one;
}

const persistent = { clean: false, properties: { sessionExpiryInterval: 86_400 } };
for (const name of ['historian', 'scada', 'andon-board']) {
  client(name, persistent).subscribe('plant/#', { qos: 1 });
}
await until(() => clients.every((one) => one.connected), 'the first clients');
clients.pop().end();  // The andon board is switched off.
for (let at = 1; at <= MACHINES; ++at) {
  const one = client(`press-${at}`);
  let part = 0;
  setInterval(() => one.publish(`plant/hall-${1 + (at % 3)}/press-${at}/force`, `${180 + (part++ % 9)}`, { qos: 1 }),
    400 + 37 * at);
}
const pause = setInterval(() => { clients.at(-1).end(); client('press-17'); }, 20_000);  // It was copied.

await sleep(MINUTES * 60_000);
const page = await browser.open(pair.link(), { viewport: { width: 1280, height: 560 } });
await page.getByText('Two devices use this client id').waitFor();
await page.screenshot({ path: FILE });
clearInterval(pause);
for (const one of clients) one.end(true);
await browser.stop();
await pair.stop();
process.exit();
