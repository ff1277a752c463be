import type { Node } from '@skep/contracts';
import { meetsConstraint, parseConstraint } from '@skep/objects';

export type ContainerConstraint =
  | {
      readonly kind: 'constraint';
      readonly text: string;
      /** A preference, which is dropped when no node satisfies it. */
      readonly isSoft: boolean;
      readonly holds: (node: Node) => boolean;
    }
  | { readonly kind: 'problem'; readonly problem: string };

const CLASSIC = /^([\w.\-/]+)\s*(==|!=)(~?)\s*(.+)$/s;

/**
 * Reads a constraint in the syntax of services, or of classic Swarm. There the key is `node` (host name or ID) or the
 * name of an engine or node label, `*` in the value matches any text, and `~` after the operator makes it soft.
 */
export function parseContainerConstraint(text: string): ContainerConstraint {
  const [, key = '', operator, tilde, value = ''] = CLASSIC.exec(text.trim()) ?? [];
  const isSoft = tilde === '~';
  const refuse = (why: string): ContainerConstraint => {
    return { kind: 'problem', problem: `Invalid constraint "${text}": ${why}.` };
  };
  if (operator === undefined || /^(node|engine)\./i.test(key)) {
    const parsed = parseConstraint(isSoft ? `${key}${operator}${value}` : text);
    if (parsed.kind === 'problem') return refuse(`expected ${parsed.wanted}`);
    return { kind: 'constraint', text, isSoft, holds: (node) => meetsConstraint(node, parsed.constraint) };
  }
  if (/^\/.*\/$/.test(value)) return refuse('regular expressions are not supported; use * as a wildcard');
  const matches = (node: Node): boolean => valuesOf(node, key).some((one) => matchesGlob(one, value));
  return { kind: 'constraint', text, isSoft, holds: (node) => matches(node) === (operator === '==') };
}

function valuesOf({ id, spec, description }: Node, key: string): string[] {
  if (key === 'node') return [id, description?.hostname ?? ''];
  const labelSets = [spec.labels, description?.engine.labels ?? {}];
  return labelSets.flatMap((labels) => (Object.hasOwn(labels, key) ? [labels[key] ?? ''] : []));
}

function matchesGlob(given: string, pattern: string): boolean {
  const text = given.toLowerCase();
  const [first = '', ...parts] = pattern.toLowerCase().split('*');
  const last = parts.pop();
  if (last === undefined) return text === first;
  if (!text.startsWith(first)) return false;
  let position = first.length;
  for (const part of parts) {
    const found = text.indexOf(part, position);
    if (found < 0) return false;
    position = found + part.length;
  }
  return text.slice(position).endsWith(last);
}
