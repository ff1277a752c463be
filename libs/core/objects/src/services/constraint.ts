import type { Node } from '@skep/contracts';
import { containsIp, parseIpRange } from '../ip/ip-range.ts';

/** What of a node a constraint looks at. */
type ConstraintKey =
  | 'node.id'
  | 'node.hostname'
  | 'node.ip'
  | 'node.role'
  | 'node.platform.os'
  | 'node.platform.arch'
  | 'node.labels'
  | 'engine.labels';

/** How a constraint looks at it. `>` and `<` compare numbers. */
type ConstraintOperator = '==' | '!=' | 'in' | 'not in' | 'exists' | '!exists' | '>' | '<';

/** One placement rule, taken apart. */
export interface Constraint {
  readonly key: ConstraintKey;
  /** The label's name for `node.labels` and `engine.labels`, else empty. */
  readonly label: string;
  readonly operator: ConstraintOperator;
  /** None for `exists` and `!exists`, one or more for `in` and `not in`, one for all others. */
  readonly values: readonly string[];
}

export type ParsedConstraint =
  | { readonly kind: 'constraint'; readonly constraint: Constraint }
  | {
      readonly kind: 'problem';
      /** What is wanted, and at which character, counted from 1. */
      readonly wanted: string;
      readonly position: number;
    };

/** More values in one list are better said by a label of the nodes. */
const CONSTRAINT_VALUES_MAX = 100;

const PLAIN_KEYS: ReadonlySet<string> = new Set([
  'node.id',
  'node.hostname',
  'node.ip',
  'node.role',
  'node.platform.os',
  'node.platform.arch',
]);
const LABEL_KEYS = ['node.labels', 'engine.labels'] as const;
const WANTED_KEYS =
  'one of the keys node.id, node.hostname, node.ip, node.role, node.platform.os, ' +
  'node.platform.arch, node.labels.NAME ' +
  'or engine.labels.NAME';
const WANTED_OPERATORS = '==, !=, in (…), not in (…), exists, !exists, > or <';

/** In the order in which they are looked for: a longer one before what it begins with. */
const OPERATORS: readonly (readonly [RegExp, ConstraintOperator])[] = [
  [/^==/, '=='],
  [/^!=/, '!='],
  [/^!\s*exists(?=\s|$)/i, '!exists'],
  [/^exists(?=\s|$)/i, 'exists'],
  [/^not\s+in(?=[\s(]|$)/i, 'not in'],
  [/^in(?=[\s(]|$)/i, 'in'],
  [/^>(?!=)/, '>'],
  [/^<(?!=)/, '<'],
];

const NUMBER = /^[+-]?\d+(\.\d+)?$/;

/**
 * Takes "node.labels.disk in (ssd, nvme)" apart. Blanks around key, operator and values do not matter; keys and
 * operators may be in capitals, a label's name is taken as it is.
 */
export function parseConstraint(text: string): ParsedConstraint {
  const problem = (wanted: string, at: number): ParsedConstraint => {
    return { kind: 'problem', wanted: `${wanted} at character ${at + 1}`, position: at + 1 };
  };
  const keyAt = text.search(/\S/);
  if (keyAt === -1) return problem(WANTED_KEYS, 0);
  const keyText = /^[^\s=<>!]*/.exec(text.slice(keyAt))?.[0] ?? '';
  const key = parseKey(keyText);
  if (key === undefined) return problem(WANTED_KEYS, keyAt);
  const operatorAt = skipBlanks(text, keyAt + keyText.length);
  const rest = text.slice(operatorAt);
  const found = OPERATORS.find(([pattern]) => pattern.test(rest));
  if (found === undefined) return problem(WANTED_OPERATORS, operatorAt);
  const [pattern, operator] = found;
  const valueAt = skipBlanks(text, operatorAt + (pattern.exec(rest)?.[0].length ?? 0));
  const given = splitValues(text, valueAt, operator);
  if ('wanted' in given) return problem(given.wanted, given.at);
  for (const { value, at } of given.items) {
    const wanted = wantedValue(key.key, operator, value);
    if (wanted !== undefined) return problem(wanted, at);
  }
  return { kind: 'constraint', constraint: { ...key, operator, values: given.items.map(({ value }) => value) } };
}

type Values =
  | { readonly items: readonly { readonly value: string; readonly at: number }[] }
  | { readonly wanted: string; readonly at: number };

function splitValues(text: string, at: number, operator: ConstraintOperator): Values {
  const rest = text.slice(at).trimEnd();
  if (operator === 'exists' || operator === '!exists') {
    return rest === '' ? { items: [] } : { wanted: `nothing after ${operator}`, at };
  }
  if (operator !== 'in' && operator !== 'not in') {
    return rest === '' ? { wanted: `a value after ${operator}`, at } : { items: [{ value: rest, at }] };
  }
  if (!rest.startsWith('(')) return { wanted: `values in parentheses after ${operator}`, at };
  const end = rest.indexOf(')');
  if (end === -1) return { wanted: 'a closing parenthesis', at: at + rest.length };
  if (end !== rest.length - 1) return { wanted: 'nothing after the closing parenthesis', at: at + end + 1 };
  const items: { value: string; at: number }[] = [];
  let from = 1;
  for (const piece of rest.slice(1, end).split(',')) {
    const value = piece.trim();
    const pieceAt = at + from + Math.max(0, piece.search(/\S/));
    if (value === '') return { wanted: 'a value between the commas', at: pieceAt };
    items.push({ value, at: pieceAt });
    from += piece.length + 1;
  }
  if (items.length > CONSTRAINT_VALUES_MAX) return { wanted: `at most ${CONSTRAINT_VALUES_MAX} values`, at };
  return { items };
}

/** What a value should have been; undefined when it will do. */
function wantedValue(key: ConstraintKey, operator: ConstraintOperator, value: string): string | undefined {
  if (operator === '>' || operator === '<') {
    if (key !== 'node.labels' && key !== 'engine.labels')
      return `a label before ${operator}, because ${key} is not a number`;
    return NUMBER.test(value) ? undefined : `a number after ${operator}`;
  }
  if (key === 'node.role' && !/^(worker|manager)$/i.test(value)) return 'worker or manager as the role';
  if (key === 'node.ip' && parseIpRange(value) === undefined) return 'an IP address or a network in CIDR format';
  return undefined;
}

function skipBlanks(text: string, from: number): number {
  const at = text.slice(from).search(/\S/);
  return at === -1 ? text.length : from + at;
}

function parseKey(text: string): { readonly key: ConstraintKey; readonly label: string } | undefined {
  const lower = text.toLowerCase();
  if (PLAIN_KEYS.has(lower)) return { key: lower as ConstraintKey, label: '' };
  return parseLabelKey(text);
}

function parseLabelKey(
  text: string,
): { readonly key: 'node.labels' | 'engine.labels'; readonly label: string } | undefined {
  for (const key of LABEL_KEYS) {
    const label = text.slice(key.length + 1);
    if (text.slice(0, key.length + 1).toLowerCase() === `${key}.` && /^\S+$/.test(label)) return { key, label };
  }
  return undefined;
}

/** A label by whose values replicas are spread. */
export interface SpreadDescriptor {
  readonly key: 'node.labels' | 'engine.labels';
  readonly label: string;
}

/** Takes "node.labels.zone" apart; undefined when it is neither a node's nor an engine's label. */
export function parseSpreadDescriptor(text: string): SpreadDescriptor | undefined {
  return parseLabelKey(text.trim());
}

/** The node's value for a spread descriptor; nodes without the label are one group, that of the empty value. */
export function spreadValueOf(node: Node, descriptor: SpreadDescriptor): string {
  return labelsOf(node, descriptor.key)[descriptor.label] ?? '';
}

/**
 * True when the node is what the constraint asks for. Values are compared without regard to case. A value the node
 * does not have (a label it lacks, a description it has not sent yet) equals nothing and is no number: `==`, `in`, `>`
 * and `<` fail, `!=` and `not in` hold. One that is empty is there all the same.
 */
export function meetsConstraint(node: Node, constraint: Constraint): boolean {
  const found = valueOf(node, constraint);
  const { key, operator, values } = constraint;
  switch (operator) {
    case 'exists':
      return found !== undefined;
    case '!exists':
      return found === undefined;
    case '>':
    case '<': {
      const number = found === undefined || !NUMBER.test(found.trim()) ? undefined : Number(found);
      if (number === undefined) return false;
      return operator === '>' ? number > Number(values[0]) : number < Number(values[0]);
    }
    case '==':
    case 'in':
      return found !== undefined && values.some((value) => equals(key, found, value));
    case '!=':
    case 'not in':
      return found === undefined || !values.some((value) => equals(key, found, value));
  }
}

function equals(key: ConstraintKey, found: string, wanted: string): boolean {
  if (key === 'node.ip') {
    const range = parseIpRange(wanted);
    return range !== undefined && containsIp(range, found);
  }
  return canonical(key, found) === canonical(key, wanted);
}

function valueOf(node: Node, constraint: Constraint): string | undefined {
  switch (constraint.key) {
    case 'node.id':
      return node.id;
    case 'node.hostname':
      return node.description?.hostname;
    case 'node.ip':
      return node.status.address === '' ? undefined : node.status.address;
    case 'node.role':
      return node.role;
    case 'node.platform.os':
      return node.description?.platform.os;
    case 'node.platform.arch':
      return node.description?.platform.architecture;
    case 'node.labels':
    case 'engine.labels':
      return labelsOf(node, constraint.key)[constraint.label];
  }
}

function labelsOf(node: Node, key: 'node.labels' | 'engine.labels'): Readonly<Record<string, string>> {
  return key === 'node.labels' ? node.spec.labels : (node.description?.engine.labels ?? {});
}

function canonical(key: ConstraintKey, value: string): string {
  return key === 'node.platform.arch' ? canonicalArchitecture(value) : value.toLowerCase();
}

/** Docker's word for an architecture that the kernel calls otherwise: x86_64 is amd64, aarch64 is arm64. */
export function canonicalArchitecture(architecture: string): string {
  const lower = architecture.toLowerCase();
  if (lower === 'x86_64') return 'amd64';
  return lower === 'aarch64' ? 'arm64' : lower;
}
