import { compareText } from '@skep/base';

const SIMPLE_NAME = /^[a-z0-9_.-]{0,200}$/;
/** In the collator's order. Numbers come next, and then letters. */
const PUNCTUATION = '_-.';

let collator: Intl.Collator | undefined;

/**
 * Natural order: web-2 comes before web-10. Creating a collator takes a tenth of a command's time, so the usual names
 * are compared without one, with the same result. The comparison serves one sort, and remembers each name's key.
 */
export function nameOrder(): (a: string, b: string) => number {
  const keys = new Map<string, string>();
  const keyOf = (name: string): string => {
    const key = keys.get(name) ?? sortKey(name);
    keys.set(name, key);
    return key;
  };
  return (a, b) => {
    if (SIMPLE_NAME.test(a) && SIMPLE_NAME.test(b)) return compareText(keyOf(a), keyOf(b));
    collator ??= new Intl.Collator('en', { numeric: true });
    return collator.compare(a, b);
  };
}

/** A number is preceded by its length, so that longer numbers sort later. */
function sortKey(name: string): string {
  return name.replace(/0*(\d+)|[_.-]/g, (mark, digits: string | undefined) =>
    digits === undefined ? String(PUNCTUATION.indexOf(mark)) : `9${String.fromCharCode(digits.length)}${digits}`,
  );
}
