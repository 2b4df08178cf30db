// Requests to the node at the page's address, and the session there. After a failover the other
// node responds at the same address and accepts the same cookie.
import { batch, signal } from '@preact/signals';

const ROLES = ['viewer', 'operator', 'admin'];
const RENEWAL_MS = 5000;
const PROXY_ERRORS = { 413: 'The proxy refuses a request of this size. In nginx, raise client_max_body_size.',
  502: 'The proxy cannot reach the broker.', 504: 'The broker does not respond to the proxy.' };

export const session = signal(null);
export const loginMessage = signal('');  // The reason why there is no session.
export const commands = signal(new Map());
export const status = signal(null);
export const primary = signal('');  // The responding node and its term.
export const revision = signal(0);  // Counts the changes made on this page.

export const refresh = () => { revision.value = revision.peek() + 1; };
export const hasRole = (role) => ROLES.includes(role)
  && ROLES.indexOf(session.value?.role) >= ROLES.indexOf(role);
export const may = (name) => hasRole(commands.value.get(name)?.role);
export const argumentOf = (name, key) => commands.value.get(name)?.arguments
  .find((argument) => argument.name === key);

function endSession(message) {
  batch(() => {
    loginMessage.value = message;
    session.value = status.value = null;
  });
}

// The address is relative, because a proxy may serve the console below a path.
async function send(path, body, abort) {
  const response = await fetch(`v1/${path}`, {
    method: body ? 'POST' : 'GET', body: body && JSON.stringify(body), signal: abort,
    headers: { 'Content-Type': 'application/json', 'X-Tandemq': '1', 'X-Tandemq-Origin': location.origin },
  }).catch(() => { throw new Error('The broker does not respond.'); });
  if (response.ok) return response;
  const said = await response.json().catch(() => null);
  const text = said?.error?.text ?? PROXY_ERRORS[response.status] ?? `The broker responded with status ${response.status}.`;
  throw Object.assign(new Error(text), { status: response.status, needsForce: response.headers.has('Tandemq-Needs-Force') });
}

// Status 401 can also mean a wrong password in a form, so only /v1/session ends the session.
export async function request(path, body, abort) {
  try {
    return await send(path, body, abort);
  } catch (error) {
    const sso = session.peek()?.sso;
    if (error.status === 401 || (sso && error.status === 403)) {
      const isOver = await send('session').then(() => false, (again) => again.status === error.status);
      if (isOver && session.peek()) endSession(`Your session has ended. ${sso ? 'Reload the page.' : 'Sign in again.'}`);
    }
    throw error;
  }
}

export async function loadCommands(abort) {
  const all = await (await send('commands', null, abort)).json();
  commands.value = new Map(all.map((command) => [command.name, command]));
}

async function begin(response) {
  const opened = await response.json();
  await loadCommands();
  batch(() => {
    loginMessage.value = '';
    session.value = opened;
  });
}

// Takes {user, password} or {code}.
export const logIn = async (credentials) => begin(await send('login', credentials));

// Continues the session of the cookie, if there is one.
export async function resume() {
  try {
    await begin(await send('session'));
  } catch (error) {
    if (error.status !== 401) loginMessage.value = error.message;
  }
}

let renewedAt = -Infinity;

// Restarts the session's idle timeout. After a failure, a later input tries again.
export function noteActivity() {
  if (!session.peek() || session.peek().sso || performance.now() - renewedAt < RENEWAL_MS) return;
  renewedAt = performance.now();
  send('renew', {}).catch(() => {});
}

export async function logOut() {
  await send('logout', {}).catch((error) => { if (error.status !== 401) throw error; });
  endSession('');
}

// A 64-bit Sparkplug value does not fit a number, so it stays as it was written.
const keepDigits = (_, value, context) => (/^-?\d+$/.test(context?.source) && !Number.isSafeInteger(value)
  ? JSON.rawJSON(context.source) : value);
const parseRow = (line) => JSON.parse(line, line.includes('"sparkplug":{') ? keepDigits : undefined);

// Removes a last row that reports an error, and returns it as an Error.
export const failureIn = (rows) => rows.at(-1)?.error && Object.keys(rows.at(-1)).length === 1
  && Object.assign(new Error(rows.pop().error), { status: 409 });

// Calls `onRows` with each batch of rows, until the response ends, and `onData` whenever bytes arrive.
export async function read(name, args, onRows, abort, onData) {
  const response = await request(name.replaceAll(' ', '/'), args, abort);
  const reader = response.body.pipeThrough(new TextDecoderStream()).getReader();
  onRows([]);  // The stream is open.
  for (let rest = ''; ;) {
    onData?.();
    const { done, value } = await reader.read()
      .catch(() => { throw new Error('The connection to the broker was lost.'); });
    const lines = (rest + (value ?? '\n')).split('\n');
    rest = lines.pop();
    const rows = lines.filter((line) => line).map(parseRow);
    const failure = failureIn(rows);
    if (rows.length) onRows(rows);
    if (failure) throw failure;
    if (done) return;
  }
}

export async function ask(name, args = {}, abort) {
  const batches = [];
  await read(name, args, (rows) => batches.push(rows), abort);
  return batches.flat();
}

export const run = (name, args) => ask(name, args).finally(refresh);
