import { type Parsed, problem, value } from './parsed.ts';

const FIELD = /"((?:[^"]|"")*)"(,|$)|(?!")([^,]*)(,|$)/y;

/**
 * The fields of a flag that Docker reads as one CSV record. A field in double quotes may contain commas, and "" for a
 * quote. Unlike in Docker, a quote inside an unquoted field is an ordinary character.
 */
export function parseCsvFields(text: string): Parsed<readonly string[]> {
  const fields: string[] = [];
  const reader = new RegExp(FIELD);
  for (;;) {
    const found = reader.exec(text);
    if (found === null) return problem('quotes around a whole field, as in a=1,"b=2,3", with "" for a quote inside');
    const [, quoted, afterQuoted, plain = '', afterPlain] = found;
    fields.push(quoted?.replaceAll('""', '"') ?? plain);
    if ((afterQuoted ?? afterPlain) === '') return value(fields);
  }
}

/** As parseCsvFields reads them. Fields with white space are quoted too, so that a record stays one word of a list. */
export function formatCsvFields(fields: readonly string[]): string {
  return fields.map((field) => (/[",\s]/.test(field) ? `"${field.replaceAll('"', '""')}"` : field)).join(',');
}
