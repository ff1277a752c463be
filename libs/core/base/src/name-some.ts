/** "a, b and 3 more": the first names of a list, and how many are left out. */
export function nameSome(names: readonly string[], countMax: number): string {
  const named = names.slice(0, countMax).join(', ');
  return names.length > countMax ? `${named} and ${names.length - countMax} more` : named;
}
