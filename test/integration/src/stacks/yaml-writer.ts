/** YAML text that is written as it is: a plain scalar, a quoted one in a chosen style, or an alias. */
export class Raw {
  readonly text: string;

  constructor(text: string) {
    this.text = text;
  }
}

/** A value with a tag or an anchor in front of it. */
export class Prefixed {
  readonly prefix: string;
  readonly value: Written;

  constructor(prefix: string, value: Written) {
    this.prefix = prefix;
    this.value = value;
  }
}

export type Written = string | number | boolean | null | Raw | Prefixed | readonly Written[] | WrittenMapping;

export interface WrittenMapping {
  readonly [key: string]: Written;
}

/** Writes block-style YAML. Unlike a YAML library, it lets the caller choose how each scalar is spelled. */
export function writeYaml(root: WrittenMapping): string {
  return `${write(root, '').trimStart()}\n`;
}

function write(value: Written, indent: string): string {
  if (value instanceof Raw) return ` ${value.text}`;
  if (value instanceof Prefixed) return ` ${value.prefix}${write(value.value, indent)}`;
  if (value === null) return '';
  if (typeof value !== 'object' || Object.keys(value).length === 0) return ` ${JSON.stringify(value)}`;
  const inner = `${indent}  `;
  if (Array.isArray(value)) return value.map((item: Written) => `\n${indent}-${write(item, inner)}`).join('');
  return Object.entries(value as WrittenMapping)
    .map(([key, item]) => `\n${indent}${key}:${write(item, inner)}`)
    .join('');
}
