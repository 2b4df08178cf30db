// Combines two people's edits of the access rules.
const linesOf = (text) => (text ? text.replace(/\n$/, '').split('\n') : []);

// Returns the range of `base` that contains all differences, and the lines that replace it.
function editOf(base, lines) {
  const shorter = Math.min(base.length, lines.length);
  let from = 0;
  while (from < shorter && base[from] === lines[from]) ++from;
  let kept = 0;
  while (from + kept < shorter && base.at(-1 - kept) === lines.at(-1 - kept)) ++kept;
  return { from, to: base.length - kept, lines: lines.slice(from, lines.length - kept) };
}

// Returns the text with both edits, or null unless the first one ends before the second one begins.
function applyInOrder(base, first, second) {
  if (first.to > second.from) return null;
  const between = base.slice(first.to, second.from);
  return [...base.slice(0, first.from), ...first.lines, ...between, ...second.lines, ...base.slice(second.to), ''].join('\n');
}

// Returns the set of rules, each together with the user or role to which it belongs.
function rulesOf(text) {
  const rules = new Set();
  let heading = '';
  for (const line of linesOf(text).map((one) => one.trim())) {
    if (/^(user|role)\s/.test(line)) heading = line;
    else if (line && !line.startsWith('#')) rules.add(`${heading}\n${line}`);
  }
  return rules;
}

// Returns the text with the changes from `base` to `mine` and to `theirs`, or null if they conflict.
export function mergeRules(base, mine, theirs) {
  if (theirs === base || theirs === mine) return mine;
  const lines = linesOf(base);
  const [own, other] = [mine, theirs].map((text) => editOf(lines, linesOf(text)));
  // An edit of a heading can hand the rules below it to another user, so the result is checked.
  const [before, ...sides] = [base, mine, theirs].map(rulesOf);
  const wanted = sides.flatMap((side) => [...side]).filter((rule) => !before.has(rule) || sides.every((side) => side.has(rule)));
  const isWanted = (rules) => rules.size === new Set(wanted).size && wanted.every((rule) => rules.has(rule));
  return [applyInOrder(lines, other, own), applyInOrder(lines, own, other)]
    .find((merged) => merged !== null && isWanted(rulesOf(merged))) ?? null;
}
