// The window's only lasting connection, which carries all its live commands. A browser has six
// connections to a server for all windows together. A change of the commands replaces the connection.
import { failureIn, read } from '../api.js';

const GATHER_MS = 30;  // The parts of a page begin and end their commands at nearly the same time.
const SILENCE_MS = 2000;  // `watch` sends a row each second. A dead machine does not close its connections.

const wanted = new Set();
let connection;
let gathering;

function readMerged(streams, abort, onData) {
  const body = streams.map(({ name, args }) => ({ command: name, arguments: args }));
  return read('streams', body, (lines) => {
    for (const { stream, rows, ended } of lines) {
      const failure = ended && failureIn(rows);
      if (rows.length > 0 || !ended) streams[stream].onRows(rows);
      if (ended) streams[stream].end(failure);
    }
  }, abort, onData);
}

async function connect() {
  gathering = null;
  connection?.abort();
  const streams = [...wanted];
  if (streams.length === 0) return;
  const own = connection = new AbortController();
  const silence = new AbortController();
  const abort = AbortSignal.any([own.signal, silence.signal]);
  let timer;
  const wait = () => {
    clearTimeout(timer);
    timer = setTimeout(() => silence.abort(), SILENCE_MS);
  };
  wait();
  const [{ name, args, onRows }] = streams;
  // A command that is alone uses its own route, which a node of an earlier version has too.
  const failure = await (streams.length === 1 ? read(name, args, onRows, abort, wait)
    : readMerged(streams, abort, wait)).catch((error) => error);
  clearTimeout(timer);
  if (!own.signal.aborted) for (const stream of streams) stream.end(failure);
}

function reconnectSoon() {
  gathering ??= setTimeout(connect, GATHER_MS);
}

// Works like read() for a live command. Each time the command begins again, `onRows` gets an empty list.
export const readLive = (name, args, onRows, abort) => new Promise((resolve, reject) => {
  const leave = () => {
    stream.end();
    if (wanted.size > 0) reconnectSoon();
    else connection?.abort();
  };
  const stream = {
    name, args,
    onRows: (rows) => wanted.has(stream) && onRows(rows),
    end(failure) {
      wanted.delete(stream);
      abort.removeEventListener('abort', leave);
      if (failure) reject(failure);
      else resolve();
    },
  };
  abort.addEventListener('abort', leave);
  wanted.add(stream);
  reconnectSoon();
});
