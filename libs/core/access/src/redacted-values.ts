/** What stands in for a value that the caller may not see. */
export const REDACTED = '<redacted>';

/** A shorter value, such as "1" or "on", is too common in ordinary messages to be hidden without its name. */
const HIDDEN_LENGTH_MIN = 4;
/** Where a program may cut a value before it quotes a part: at separators, quotes, and placeholders of templates. */
const SEPARATORS = /\{\{[^{}]*\}\}|[\s,;&"'\\]/;
/** The engine's error for a failed mount quotes the volume's options, which no spec has if the volume existed. */
const MOUNT_OPTIONS = /(?<=\bmount\b.{0,4096}, data: ).*?(?=: [^:]*$|$)/s;
/** Long output, such as a health check's, is stored with "…" in place of its start, which may cut a value in two. */
const CUT_WORD = /(?<=\B…)(?![)\]";.,]+(?:\s|$))\S+/g;
/** A value that may be an ordinary word, such as "container", which a message can have without quoting the value. */
const WORD = /^[a-zA-Z][a-z]{0,11}$/;
/** A word starts after anything but a letter, or after a short option or an escape, as in `-pword` and `\nword`. */
const WORD_START = String.raw`(?<=^|[^a-zA-Z]|[-\\][a-zA-Z]|%\w\w|\dm)`;
/** Up to the last place where a sentence or a quotation begins. */
const EARLIER_CLAUSES = /^.*[:.] /s;
/** The fields of statuses and answers that hold sentences. */
const TEXT_FIELD =
  /^(summary|text|problem|remedy|notes|outputs|message|unhealthy|failure|warnings?|\w*([eE]rror|[rR]eason))$/;

type TextMap = Readonly<Record<string, string>>;

/** `NAME=value` entries with their names only. */
export function redactEnvironment(entries: readonly string[]): readonly string[] {
  return entries.map((entry) => (entry.includes('=') ? `${entry.slice(0, entry.indexOf('='))}=${REDACTED}` : entry));
}

/** Options of log and volume drivers hold tokens and passwords. */
export function redactOptions(options: TextMap): TextMap {
  return Object.fromEntries(Object.keys(options).map((name) => [name, REDACTED]));
}

/** Database clients take passwords as arguments. */
export function redactCommand(command: readonly string[]): readonly string[] {
  return command.length === 0 ? command : [REDACTED];
}

/**
 * The parts of a command that may be secret. Its ordinary words are not, and its output is hidden as a whole: see
 * quoted-output.ts.
 */
export function secretsOfCommand(command: readonly string[]): readonly string[] {
  const parts = command.flatMap((argument) => argument.split(SEPARATORS));
  return parts.filter((part, at) => !WORD.test(part) || /^-(p|a|-pass\w*)$/.test(parts[at - 1] ?? ''));
}

/**
 * Removes hidden values from messages that may quote them. A value is a string, or a list or map of strings.
 * `publicNames` are the starts of names that viewers see anyway, such as an image, whose words quote no value.
 */
export function redactorOf(hidden: readonly unknown[], publicNames: readonly string[] = []): (text: string) => string {
  const values = hidden.flatMap((one): unknown[] => (typeof one === 'object' ? Object.values(one ?? {}) : [one]));
  const all = [...new Set(values.flatMap((value) => (typeof value === 'string' ? piecesOf(value) : [])))];
  const pieces = all.filter((piece) => !WORD.test(piece)).sort((a, b) => b.length - a.length);
  const words = all.filter((piece) => WORD.test(piece));
  // A name that is itself a word cannot be told from a quoted value.
  const names = publicNames.filter((name) => name !== '' && !WORD.test(name));
  return (text) => {
    let rest = text.includes(', data: ') ? text.replace(MOUNT_OPTIONS, '\0') : text;
    rest = rest.replace(CUT_WORD, '\0');
    for (const piece of pieces) if (piece.length <= rest.length) rest = rest.replaceAll(piece, '\0');
    return withoutWords(rest, words, names).replace(/\0+/g, REDACTED);
  };
}

/** A reader could fill a gap of one word from the words around it, so the message ends before that word's clause. */
function withoutWords(text: string, words: readonly string[], publicNames: readonly string[]): string {
  const found = words.filter((word) => text.includes(word));
  if (found.length === 0) return text;
  // A name ends at punctuation, which a password may follow, as in `shop_user:word@db`.
  const blankName = (token: string): string => {
    const start = publicNames.find((one) => token.startsWith(one));
    return start === undefined
      ? token
      : token
          .slice(start.length)
          .replace(/^[\w-]*/, '')
          .padStart(token.length);
  };
  const at = text.replace(/\w[\w./:-]*/g, blankName).search(new RegExp(`${WORD_START}(?:${found.join('|')})(?![a-z])`));
  return at < 0 ? text : `${EARLIER_CLAUSES.exec(text.slice(0, at))?.[0] ?? ''}\0`;
}

/** The value, its parts, and what follows a name or a user in each part. */
function piecesOf(value: string): readonly string[] {
  const parts = [value, ...value.split(SEPARATORS)];
  const tails = parts.flatMap((part) => [part.slice(part.indexOf('=') + 1), /:([^:@/]+)@/.exec(part)?.[1] ?? '']);
  return [...parts, ...tails].filter((piece) => piece.length >= HIDDEN_LENGTH_MIN);
}

/** An object with `redact` applied to every sentence in it. Specs are left alone: they hold the user's own words. */
export function redactTexts<T>(value: T, redact: (text: string) => string, isText = false): T {
  if (typeof value === 'string') return (isText && value !== '' ? redact(value) : value) as T;
  if (typeof value !== 'object' || value === null || ArrayBuffer.isView(value)) return value;
  if (Array.isArray(value)) return value.map((item: unknown) => redactTexts(item, redact, isText)) as T;
  const fields = Object.entries(value).map(([name, field]: [string, unknown]) => [
    name,
    ['spec', 'labels', 'former'].includes(name) ? field : redactTexts(field, redact, TEXT_FIELD.test(name)),
  ]);
  return Object.fromEntries(fields) as T;
}
