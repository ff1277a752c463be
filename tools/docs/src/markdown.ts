/** Plain text as Markdown. Spans in backticks stay code, and blank lines stay paragraph breaks. */
export function prose(text: string): string {
  return text
    .split(/(`[^`]*`)/)
    .map((part, index) => (index % 2 === 1 ? part : part.replace(/[\\<*[]|(?<![A-Za-z0-9])_/g, '\\$&')))
    .join('');
}

export function code(text: string): string {
  return `\`${text}\``;
}

/** A fenced block of preformatted text. */
export function block(text: string): string {
  return `\`\`\`text\n${text.replace(/^\n+/, '').trimEnd()}\n\`\`\``;
}

/** A table of Markdown cells. Empty if there are no rows. */
export function table(header: readonly string[], rows: readonly (readonly string[])[]): string {
  if (rows.length === 0) return '';
  const line = (cells: readonly string[]): string =>
    `| ${cells.map((cell) => cell.replaceAll('|', '\\|').replace(/\s*\n\s*/g, ' ')).join(' | ')} |`;
  return [line(header), `|${'---|'.repeat(header.length)}`, ...rows.map(line)].join('\n');
}

/** The fragment under which GitHub links to a heading. */
export function anchor(heading: string): string {
  return heading
    .toLowerCase()
    .replace(/[^\p{L}\p{N} _-]/gu, '')
    .replaceAll(' ', '-');
}

/** A generated page. Empty blocks are left out. */
export function page(title: string, source: string, blocks: readonly string[]): string {
  const notice = `<!-- Generated from ${source} by "npm run docs". Do not edit. -->`;
  return `${[`# ${title}`, notice, ...blocks.filter((text) => text !== '')].join('\n\n')}\n`;
}
