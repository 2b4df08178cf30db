// The address of the page: #/PAGE/PART/...?NAME=VALUE, with each part percent-encoded.
import { batch, signal } from '@preact/signals';

function decode(part) {
  try {
    return decodeURIComponent(part);
  } catch {
    return part;  // It was typed by hand, with a bare '%'.
  }
}

export const route = signal([]);
export const query = signal({});

function readAddress() {
  const [, path = '', parameters] = /^#\/([^?]*)(.*)/.exec(location.hash) ?? [];
  batch(() => {
    route.value = path.split('/').map(decode);
    query.value = Object.fromEntries(new URLSearchParams(parameters));
  });
}
readAddress();
addEventListener('hashchange', readAddress);

export const link = (...parts) => `#/${parts.map(encodeURIComponent).join('/')}`;
export const go = (...parts) => { location.hash = link(...parts); };
export const deviceLink = (client) => link('devices', 'client', client);
export const topicLink = (topic) => link('topics', topic);

// Takes any of {period, since, until, client, topic, kind}. The times are in milliseconds.
export function timelineLink(filter) {
  const parameters = String(new URLSearchParams(Object.entries(filter).filter(([, value]) => value)));
  return link('timeline') + (parameters && `?${parameters}`);
}
