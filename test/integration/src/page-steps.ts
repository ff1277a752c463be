// For tests that run the commands of a page of the documentation.
const OMITTED = '…';
/** A backup's ID. That of a stack may have only letters, like a word, so a page must show one with a digit. */
const SHOWN_BACKUP_ID = /\b(?=[a-z]*\d)[0-9a-z]{8}\b/;

export interface PageStep {
  readonly command: string;
  readonly output: string;
}

/** The commands in blocks of these languages. A `console` block shows their output, and any other accepts all. */
export function stepsOf(page: string, languages: readonly string[]): readonly PageStep[] {
  return [...page.matchAll(/^```(\w+)\n(.*?)^```$/gms)].flatMap(([, language = '', block = '']) => {
    if (!languages.includes(language)) return [];
    const lines = block.trim().split('\n');
    if (language !== 'console') return lines.map((command) => ({ command, output: OMITTED }));
    return block.split(/^(?=\$ )/m).map((step) => {
      const [, command = '', output = ''] = /^\$ (.*?[^\\])\n(.*)$/s.exec(step) ?? [];
      return { command, output };
    });
  });
}

/** An output on one line, because the page wraps long lines, and without what differs between two correct runs. */
export function normalise(output: string): string {
  return output
    .replace(/\s+/g, ' ')
    .replace(/\b(?:[0-9a-z]{25}|[0-9a-f]{12})\b/g, 'ID')
    .replace(/(?:less than a|about an?|\d+) (?:second|minute)s? ago/gi, 'AGE')
    .replace(/\d{4}-\d\d-\d\d[T ][\d:]+/g, 'TIME')
    .replace(/[\d.]+ ?[KM]i?B/g, 'SIZE')
    .trim();
}

export function patternOf(shown: string): RegExp {
  const toPattern = (part: string): string => part.trim().split(SHOWN_BACKUP_ID).map(RegExp.escape).join('[0-9a-z]{8}');
  return new RegExp(`^${normalise(shown).split(OMITTED).map(toPattern).join('.*')}$`);
}
