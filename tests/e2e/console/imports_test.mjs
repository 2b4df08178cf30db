// The console's modules import each other without a cycle, and each page has a component.
import assert from 'node:assert/strict';
import { readFileSync } from 'node:fs';
import { test } from 'node:test';
import { NAVIGATION } from '../../../src/admin/console/navigation.js';

const SOURCES = new URL('../../../src/admin/console/', import.meta.url).href;
const readModule = (name) => readFileSync(new URL(name, SOURCES), 'utf8');

// Returns the names of the modules that `entry` reaches. Throws an error at the first cycle.
function reachable(entry, read, importers = [], checked = new Set()) {
  const chain = [...importers, entry];
  assert.ok(!importers.includes(entry), `These imports form a cycle: ${chain.join(' -> ')}`);
  if (checked.has(entry)) return checked;
  for (const [, path] of read(entry).matchAll(/\b(?:from|import)[ (]['"](\.[^'"]*\.js)['"]/g))
    reachable(new URL(path, SOURCES + entry).href.slice(SOURCES.length), read, chain, checked);
  return checked.add(entry);
}

test('no module imports itself, directly or through others', () => {
  assert.ok(reachable('main.js', readModule).has('pages/problems.js'));
});

test('a cycle of any length is found', () => {
  for (let length = 1; length <= 5; length++) {
    const read = (name) => `export * from './${(parseInt(name, 10) + 1) % length}.js';`;
    assert.throws(() => reachable('0.js', read), /form a cycle/);
  }
});

test('each page of the navigation has a component', () => {
  const views = [...readModule('shell/views.js').matchAll(/^ {2}'?([\w-]*)'?: \w+,$/gm)];
  assert.deepEqual(views.map(([, path]) => path),
    NAVIGATION.flatMap(({ pages }) => pages).map(({ path }) => path));
});
