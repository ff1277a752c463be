// Hides from viewers what messages quote from commands and tasks. Removing a spec's hidden values is not enough: the
// message outlives the spec, and a database's errors also quote rows and the content of secrets.
import type { QuotedOutput } from '@skep/contracts';
import { REDACTED, redactTexts } from './redacted-values.ts';

/** No length limit of a message is lower, so only a text of this length can end in the middle of a quote. */
const CUT_LENGTH_MIN = 200;

/** An operation on a volume, or a status or problem that repeats its error. */
export interface Quoting {
  readonly quoted?: QuotedOutput | undefined;
}

/** The record without quoted output, as a viewer sees it. */
export function withoutOutput<T extends Quoting>(record: T): T {
  const { quoted } = record;
  return quoted ? redactTexts(record, (text) => withoutQuotes(text, quoted.outputs)) : record;
}

/** Records in `quoted` the outputs that the record's messages quote. `stored` is the record's previous version. */
export function withQuotedOutput<T extends Quoting>(record: T, stored: T, outputs: readonly string[]): T {
  const texts = textsOf(record);
  const used = outputs.filter((output) => texts.some((text) => rangesOf(text, output).length > 0));
  if (used.length === 0) return record;
  const earlier = stored.quoted?.outputs ?? [];
  return { ...record, quoted: { outputs: [...new Set([...earlier, ...used])] } };
}

/** Quotes may overlap, so all are located before any is replaced. */
export function withoutQuotes(text: string, quotes: readonly string[]): string {
  const ranges = quotes.flatMap((quote) => rangesOf(text, quote)).sort(([a], [b]) => a - b);
  let shown = '';
  let end = 0;
  for (const [from, until] of ranges) {
    if (from >= end) shown += `${text.slice(end, from)}${REDACTED}`;
    end = Math.max(end, until);
  }
  return `${shown}${text.slice(end)}`;
}

/** Where the text has the quote, or was cut off within it. */
function rangesOf(text: string, quote: string): readonly (readonly [from: number, until: number])[] {
  if (quote === '') return [];
  const ranges: [number, number][] = [];
  for (let at = text.indexOf(quote.charAt(0)); at >= 0; at = text.indexOf(quote.charAt(0), at + 1)) {
    const part = text.slice(at, at + quote.length);
    if (part === quote || (text.length >= CUT_LENGTH_MIN && quote.startsWith(part)))
      ranges.push([at, at + part.length]);
  }
  return ranges;
}

/** The sentences in a record. */
export function textsOf(record: unknown): readonly string[] {
  const texts: string[] = [];
  redactTexts(record, (text) => {
    texts.push(text);
    return text;
  });
  return texts;
}
