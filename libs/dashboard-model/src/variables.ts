import type { PlannedField } from '@skep/contracts';

/** The same for every value, so that it does not show the length. */
const MASK = '••••••';

/** Hides the value of NAME=VALUE. */
export function maskVariable(pair: string): string {
  return pair.replace(/=.*/s, `=${MASK}`);
}

/** Hides the values of a changed variable. Returns other keys as they are. */
export function maskField(field: PlannedField): PlannedField {
  const { path, before, after } = field;
  return path.startsWith('environment.') ? { path, before: before && MASK, after: after && MASK } : field;
}

export function nameOfVariable(pair: string): string {
  return pair.replace(/=.*/s, '');
}

/** Sets the NAME=VALUE lines of `text`, and removes the named variables. Throws for input that is unclear. */
export function changeVariables(env: readonly string[], text: string, removed: readonly string[]): readonly string[] {
  const given = new Map<string, string>();
  for (const [index, line] of text.split(/\r?\n/).entries()) {
    const pair = line.trimStart();
    if (pair === '') continue;
    if (!/^[^\s=#]+=/.test(pair)) throw new Error(`Line ${index + 1} is not a variable. Write it as NAME=VALUE.`);
    const name = nameOfVariable(pair);
    if (given.has(name)) throw new Error(`${name} is given twice. Remove one of the lines.`);
    if (removed.includes(name)) throw new Error(`${name} is both set and removed. Choose one.`);
    given.set(name, pair);
  }
  if (given.size + removed.length === 0) throw new Error('Nothing would change. Set or remove a variable.');
  const kept = env
    .filter((pair) => !removed.includes(nameOfVariable(pair)))
    .map((pair) => given.get(nameOfVariable(pair)) ?? pair);
  return [...kept, ...[...given.values()].filter((pair) => !kept.includes(pair))];
}
