import type { FileReference } from '@skep/contracts';
import { parseCsvFields } from './csv.ts';
import { type Parsed, problem, value } from './parsed.ts';

const EXPECTED = 'NAME, or source=NAME[,target=PATH][,uid=N][,gid=N][,mode=0440]';

/** A secret or config for a container: its name or id, or Docker's long form. */
export function parseFileReference(text: string): Parsed<FileReference> {
  if (!text.includes('=')) return text === '' ? problem(EXPECTED) : value({ ...PLAIN_REFERENCE, source: text });
  let reference: FileReference = PLAIN_REFERENCE;
  const fields = parseCsvFields(text);
  if (fields.kind === 'problem') return fields;
  for (const field of fields.value) {
    const equals = field.indexOf('=');
    const given = field.slice(equals + 1);
    if (equals < 0 || given === '') return problem(EXPECTED);
    const part = parsePart(field.slice(0, equals).trim().toLowerCase(), given);
    if (part === undefined) return problem(EXPECTED);
    reference = { ...reference, ...part };
  }
  return reference.source === '' ? problem(EXPECTED) : value(reference);
}

/** The default reference: world-readable, and named after its source. */
export const PLAIN_REFERENCE: FileReference = { source: '', name: '', target: '', uid: 0, gid: 0 };

/** Permission bits in octal: 0440, 444. */
export function parseReferenceMode(text: string): Parsed<number> {
  return /^0?[0-7]{3}$/.test(text) ? value(Number.parseInt(text, 8)) : problem('permission bits such as 0440');
}

/** An owner or group. Names would mean nothing: they are the image's. */
export function parseOwner(text: string): Parsed<number> {
  return /^\d{1,10}$/.test(text) ? value(Number(text)) : problem('a numeric user or group ID');
}

/** One field in its place; undefined when there is no such field, or its value is no good. */
function parsePart(key: string, given: string): Partial<FileReference> | undefined {
  switch (key) {
    case 'source':
    case 'src':
      return { source: given };
    case 'target':
    case 'dst':
    case 'destination':
      return { target: given };
    case 'uid':
    case 'gid': {
      const owner = parseOwner(given);
      return owner.kind === 'value' ? { [key]: owner.value } : undefined;
    }
    case 'mode': {
      const mode = parseReferenceMode(given);
      return mode.kind === 'value' ? { mode: mode.value } : undefined;
    }
    default:
      return undefined;
  }
}
