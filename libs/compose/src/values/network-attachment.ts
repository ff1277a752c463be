import type { NetworkAttachmentConfig } from '@skep/contracts';
import { parseCsvFields } from './csv.ts';
import { type Parsed, problem, value } from './parsed.ts';

/** A network's name or id; or in Docker's long form, with names for the service on it. */
export function parseNetwork(text: string): Parsed<NetworkAttachmentConfig> {
  if (!text.includes('=')) return text === '' ? problem('a network') : value({ target: text, aliases: [] });
  const expected = 'NETWORK, or name=NETWORK[,alias=NAME]…';
  let target = '';
  const aliases: string[] = [];
  const fields = parseCsvFields(text);
  if (fields.kind === 'problem') return fields;
  for (const field of fields.value) {
    const [key = '', given = '', ...rest] = field.split('=');
    if (given === '' || rest.length > 0) return problem(expected);
    if (key === 'name') target = given;
    else if (key === 'alias') aliases.push(given);
    else return problem(expected);
  }
  return target === '' ? problem(expected) : value({ target, aliases });
}
