import { FILE_BYTES_MAX } from './limits.ts';
import { orRefused, type Refused, refuse, startOf } from './refusal.ts';
import type { Place } from './source-node.ts';

/** A user's file, not yet decoded. */
export interface SourceBytes {
  /** Its path, as messages show it. */
  readonly name: string;
  readonly bytes: Uint8Array;
}

const REMEDY = 'Save the file as UTF-8.';
/** First bytes in hexadecimal, and what they announce. */
const SIGNATURES: readonly (readonly [RegExp, string])[] = [
  [/^(fffe0000|0000feff|000000(?!00)|(?!00)..000000)/, 'UTF-32'],
  [/^(feff|00(?!00))/, 'UTF-16BE'],
  [/^(fffe|(?!00)..00)/, 'UTF-16LE'],
  [/^2b2f76(38|39|2b|2f)/, 'UTF-7'],
  [/^84319533/, 'GB18030'],
];

/** The text of a UTF-8 or UTF-16 file, without a byte order mark and with every line ending as LF. */
export function decodeText({ name, bytes }: SourceBytes): string {
  if (bytes.length > FILE_BYTES_MAX) {
    refuse(startOf(name), `the file exceeds the limit of ${FILE_BYTES_MAX / 2 ** 20} MiB. Make it smaller.`);
  }
  const head = Buffer.from(bytes.subarray(0, 4)).toString('hex');
  const encoding = SIGNATURES.find(([signature]) => signature.test(head))?.[1] ?? 'UTF-8';
  if (!/^UTF-(8|16)/.test(encoding)) refuse(startOf(name), `the file is encoded as ${encoding}. ${REMEDY}`);
  const decoded = decodeStrictly(bytes, encoding, false);
  if (decoded === undefined) refuseInvalid({ name, bytes }, encoding);
  const text = withLineFeeds(decoded);
  const nul = text.indexOf('\0');
  if (nul >= 0) refuse(endOf(text.slice(0, nul), name), `found a NUL byte, so this is not a text file. ${REMEDY}`);
  return text;
}

/** `decodeText` for callers outside the library. */
export function readText(file: SourceBytes): { readonly text: string } | Refused {
  return orRefused(() => ({ text: decodeText(file) }));
}

function decodeStrictly(bytes: Uint8Array, encoding: string, isPrefix: boolean): string | undefined {
  try {
    return new TextDecoder(encoding, { fatal: true }).decode(bytes, { stream: isPrefix });
  } catch {
    return undefined;
  }
}

/** The decoder does not say where it failed, so this bisects for the longest valid prefix. */
function refuseInvalid({ name, bytes }: SourceBytes, encoding: string): never {
  let valid = '';
  for (let low = 0, high = bytes.length + 1; high - low > 1; ) {
    const middle = (low + high) >>> 1;
    const text = decodeStrictly(bytes.subarray(0, middle), encoding, true);
    if (text === undefined) high = middle;
    else [low, valid] = [middle, text];
  }
  const guess = encoding === 'UTF-8' ? ' It is probably Windows-1252, ISO 8859 or another legacy encoding.' : '';
  refuse(endOf(withLineFeeds(valid), name), `the file is not valid ${encoding}.${guess} ${REMEDY}`);
}

function withLineFeeds(text: string): string {
  return text.replace(/\r\n?/g, '\n');
}

/** The place just after a text with which a file begins. */
export function endOf(text: string, file: string): Place {
  let line = 1;
  for (let at = text.indexOf('\n'); at >= 0; at = text.indexOf('\n', at + 1)) line++;
  return { file, line, column: text.length - text.lastIndexOf('\n') };
}
