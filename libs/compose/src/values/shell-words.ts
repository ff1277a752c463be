import { type Parsed, problem, value } from './parsed.ts';

/** Splits a command line as a shell would, honouring quotes and backslashes. Nothing is expanded. */
export function parseShellWords(text: string): Parsed<readonly string[]> {
  const words: string[] = [];
  let word: string | undefined;
  let quote = '';
  for (let index = 0; index < text.length; index += 1) {
    const character = text.charAt(index);
    if (quote === "'" ? false : character === '\\' && index + 1 < text.length) {
      index += 1;
      // Inside double quotes a backslash protects only what would otherwise mean something.
      const next = text.charAt(index);
      word = `${word ?? ''}${quote === '"' && !'"\\$`'.includes(next) ? `\\${next}` : next}`;
    } else if (quote !== '') {
      if (character === quote) quote = '';
      else word = `${word ?? ''}${character}`;
    } else if (character === '"' || character === "'") {
      quote = character;
      word ??= '';
    } else if (/\s/.test(character)) {
      if (word !== undefined) words.push(word);
      word = undefined;
    } else {
      word = `${word ?? ''}${character}`;
    }
  }
  if (quote !== '') return problem(`a closing ${quote}`);
  if (word !== undefined) words.push(word);
  return value(words);
}
