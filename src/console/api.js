// What the page asks of the node that answers, and its session there. After a failover the other
// node answers at the same address, and knows the session, too.
import { signal } from '@preact/signals';

const KEY = 'tandemq';
export const commands = signal([]);
export const primary = signal('');  // And its term: what another one was asked is asked again.
export const refused = signal('');  // Why there is no session.
export const session = signal(JSON.parse(sessionStorage.getItem(KEY)));
export const mayChange = () => session.value?.role === 'operator';

export function setSession(next) {
  if (next) sessionStorage.setItem(KEY, JSON.stringify(next));
  else sessionStorage.removeItem(KEY);
  session.value = next;
  commands.value = [];
}

async function send(path, body, abort) {
  const headers = { 'Content-Type': 'application/json' };
  if (session.value) headers.Authorization = `Bearer ${session.value.token}`;
  const response = await fetch(`/v1/${path}`, {
    method: body ? 'POST' : 'GET', headers, body: body && JSON.stringify(body), signal: abort,
  });
  if (response.ok) return response;
  const said = await response.json().catch(() => null);
  const error = new Error(
    said?.error?.text ?? `The node responded with status ${response.status}.`);
  if (response.status === 401) {
    setSession(null);
    refused.value = error.message;
  }
  error.status = response.status;
  throw error;
}

export const logIn = async (code) => setSession(await (await send('login', { code })).json());

export async function getCommands(abort) {
  const all = await (await send('commands', null, abort)).json();
  commands.value = all.filter((command) => mayChange() || command.viewer);
}

// Calls `take` with the objects that have come, each time that some have, until the answer ends.
export async function read(name, args, take, abort) {
  const response = await send(name.replaceAll(' ', '/'), args, abort);
  const reader = response.body.pipeThrough(new TextDecoderStream()).getReader();
  for (let rest = ''; ;) {
    const { done, value } = await reader.read();
    const lines = (rest + (value ?? '\n')).split('\n');
    rest = lines.pop();
    const objects = lines.filter((line) => line).map((line) => JSON.parse(line));
    const last = objects.at(-1);
    if (last?.error && Object.keys(last).length === 1) throw new Error(last.error);
    if (objects.length) take(objects);
    if (done) return;
  }
}

// Resolves at once, or when somebody looks at the page again.
export const whenVisible = () => new Promise((resolve) => {
  if (!document.hidden) resolve();
  else document.addEventListener('visibilitychange', resolve, { once: true });
});

export async function ask(name, args = {}, abort) {
  const all = [];
  await read(name, args, (objects) => all.push(...objects), abort);
  return all;
}
