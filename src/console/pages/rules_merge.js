// Combines two people's edits of the access rules.
const hasHeading = (lines) => lines.some((line) => /^\s*(user|role)\s/.test(line));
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
  // A heading that the first edit changes could hand the rules of the second one to another user.
  if (hasHeading([...base.slice(first.from, first.to), ...first.lines]) && !hasHeading(between)) return null;
  return [...base.slice(0, first.from), ...first.lines, ...between, ...second.lines, ...base.slice(second.to), ''].join('\n');
}

// Returns the text with the changes from `base` to `mine` and to `theirs`, or null if they conflict.
export function mergeRules(base, mine, theirs) {
  if (theirs === base || theirs === mine) return mine;
  const lines = linesOf(base);
  const [own, other] = [mine, theirs].map((text) => editOf(lines, linesOf(text)));
  return applyInOrder(lines, other, own) ?? applyInOrder(lines, own, other);
}
