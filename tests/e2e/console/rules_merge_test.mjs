// Two admins edit the access rules at the same time.
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { mergeRules } from '../../../src/admin/console/pages/rules_merge.js';

const BASE = ['user anna', 'topic read a', 'topic write b', 'user bob', 'topic read a', 'topic deny c'];
const textOf = (lines) => `${lines.join('\n')}\n`;

// Returns each rule together with its user.
function rulesOf(text) {
  let user = '';
  return text.trim().split('\n').flatMap((line) => {
    if (line.startsWith('user')) user = line;
    return line === user ? [] : `${user}: ${line}`;
  });
}

// Returns the texts in which up to three neighbouring lines are replaced.
const editsBy = (author) => [...BASE.keys(), BASE.length].flatMap((at) => [0, 1, 2, 3].flatMap(
  (count) => [[], [`topic read ${author}`], [`user ${author}`, 'topic read new']].map(
    (lines) => textOf([...BASE.slice(0, at), ...lines, ...BASE.slice(at + count)]))));

test('a merge restores no rule that either side has removed, and invents none', () => {
  const before = rulesOf(textOf(BASE));
  for (const mine of editsBy('me')) {
    for (const theirs of editsBy('them')) {
      const merged = mergeRules(textOf(BASE), mine, theirs);
      if (merged === null) continue;
      const sides = [mine, theirs].map(rulesOf);
      const expected = sides.flat().filter((rule) => !before.includes(rule) || sides.every((side) => side.includes(rule)));
      assert.deepEqual(new Set(rulesOf(merged)), new Set(expected), `${mine}and\n${theirs}`);
    }
  }
});

test('a rule may be added beside a revoked one, but an edit of the revoked one is a conflict', () => {
  const base = 'user anna\ntopic write b\n';
  assert.equal(mergeRules(base, 'user anna\ntopic read a\ntopic write b\n', 'user anna\n'), 'user anna\ntopic read a\n');
  assert.equal(mergeRules(base, 'user anna\ntopic readwrite b\n', 'user anna\n'), null);
});
