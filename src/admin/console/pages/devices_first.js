// Says how to connect a device, for as long as the broker knows none.
import { Card, Command, hasRole, html, link, useCommand } from '../kit.js';

const EXAMINED_CLIENTS = 20;
const SCHEMES = ['mqtts', 'mqtt'];  // Those that mosquitto_pub speaks, with the better one first.

function Steps({ details: { listeners = '', vip } }) {
  const host = vip?.address?.split('/')[0] ?? location.hostname.replace(/[[\]]/g, '');
  const [, scheme, port] = SCHEMES.map((name) => new RegExp(`\\b(${name}) on port (\\d+)`).exec(listeners)).find(Boolean) ?? [];
  const hasTls = scheme === 'mqtts';
  return html`<${Card} title="Connect your first device"><ol class="first-steps">
    <li><p>${hasRole('admin') ? html`<a href=${link('users')}>Add a user</a>` : 'Ask an admin to add a user'} for the device,
      ${' '}unless the broker accepts anonymous clients. If there are access rules, they must allow its topics.</p></li>
    ${hasTls && html`<li><p><a href=${link('certificates')}>Download the CA certificate</a>, and copy it to the device.</p></li>`}
    <li><p>Connect it to <code>${host}</code>${!vip?.address && ', or to another address of the broker'}.
      ${' '}The broker listens for ${listeners}.${port && ' To try it:'}</p>
      ${port && html`<${Command} text=${`mosquitto_pub -h ${host} -p ${port}${hasTls ? ' --cafile ca.crt' : ''
      } -u USER -P PASSWORD -i first-device -q 1 -r -t hello -m world`} />`}</li>
    <li><p>Its message appears under <a href=${link('topics')}>Topics</a>. If it is refused,
      ${' '}<a href=${link('problems')}>Problems</a> says why.</p></li></ol><//>`;
}

// `details` is the response of `status`. The hint stays after a refused attempt.
export function FirstDevice({ details }) {
  const isUnused = details?.sessions === 0;
  const { rows } = useCommand(isUnused ? 'events' : null, { kind: 'connected', limit: EXAMINED_CLIENTS });
  const isDevice = ({ kind, subject }) => kind === 'connected' && !/^(\$|tandemq)/.test(subject);
  return isUnused && rows && !rows.some(isDevice) && html`<${Steps} details=${details} />`;
}
