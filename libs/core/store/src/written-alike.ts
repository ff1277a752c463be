type Fields = Readonly<Record<string, unknown>>;

/**
 * Whether JSON has the same text for both values, which were read from JSON: the order of properties counts. What they
 * share is not gone through, as versions of an object do with all that did not change.
 */
export function isWrittenAlike(a: unknown, b: unknown): boolean {
  if (a === b) return true;
  if (typeof a !== 'object' || typeof b !== 'object' || a === null || b === null) return false;
  if (Array.isArray(a) || Array.isArray(b)) return Array.isArray(a) && Array.isArray(b) && hasAlikeItems(a, b);
  const names = Object.keys(a);
  // V8 lists them at once, and looks each one up by its name slowly.
  const values = Object.values(a);
  let at = 0;
  for (const name in b) {
    if (name !== names[at] || !isWrittenAlike(values[at], (b as Fields)[name])) return false;
    at += 1;
  }
  return at === names.length;
}

function hasAlikeItems(a: readonly unknown[], b: readonly unknown[]): boolean {
  return a.length === b.length && a.every((item, at) => isWrittenAlike(item, b[at]));
}
