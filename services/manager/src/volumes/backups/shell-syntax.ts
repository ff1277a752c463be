// What the rewrites of a policy's shell commands have in common.
import type { Pipeline, SyntaxNode } from 'unbash';

export const SHELL = /(^|\/)(ba|da|a)?sh$/;
/** Linux takes no longer argument or variable. */
export const SCRIPT_BYTES_MAX = 128 * 1024 - 1;
/** As another program's argument, these more likely name a database or a user. */
const AMBIGUOUS_SHELLS = ['dash', 'ash'];
/** POSIX guarantees none above 9. */
const DESCRIPTORS = [9, 8, 7, 6, 5, 4, 3];

export type Insertion = readonly [offset: number, text: string];

/** Insertions at one offset keep their order. */
export function withInsertions(script: string, given: readonly Insertion[]): string {
  const insertions = given.toSorted(([a], [b]) => a - b);
  const pieces = insertions.map(([at, text], index) => `${text}${script.slice(at, insertions[index + 1]?.[0])}`);
  return `${script.slice(0, insertions[0]?.[0])}${pieces.join('')}`;
}

/** The index of the operand of a shell's `-c`, or -1. */
export function findScript(command: readonly string[]): number {
  const shellAt = command.findIndex((word, at) => SHELL.test(word) && (at === 0 || !AMBIGUOUS_SHELLS.includes(word)));
  const isOption = (word: string, at: number): boolean =>
    /^[-+]/.test(word) || /^[-+]\w*o$/i.test(command[at - 1] ?? '');
  const scriptAt = command.findIndex((word, at) => at > shellAt && !isOption(word, at));
  return shellAt !== -1 && command.slice(shellAt, scriptAt).some((word) => /^-\w*c/.test(word)) ? scriptAt : -1;
}

/** The file descriptors that the script does not use. */
export function spareDescriptors(script: string): readonly number[] {
  return DESCRIPTORS.filter((fd) => !new RegExp(`\\b${fd}[<>]`).test(script));
}

/** After its `!`, if it has one. */
export function startOf({ pos, prefixes }: Pipeline): number {
  return prefixes.findLast(({ type }) => type === 'Negation')?.end ?? pos;
}

export function withoutComments(script: string): string {
  return script.replace(/^[ \t]*#.*/gm, '');
}

/** The parts of a compound command. Those in words and here-documents are left out. */
export function childrenOf(node: SyntaxNode): readonly SyntaxNode[] {
  if (node.type === 'Command' || node.type === 'Word' || node.type === 'HereDoc') return [];
  return Object.values(node).flat().filter(isNode);
}

/** Whether it is a loop that handles every item of a list. One that can end early retries or searches. */
export function isItemLoop(node: SyntaxNode, script: string): boolean {
  const text = script.slice(node.pos, node.end);
  const isCounted = node.type === 'For' || (node.type === 'While' && /^while\s+(\w+=\S*\s+)?read\b/.test(text));
  return isCounted && !breaksOut(node) && !/\bbreak +\d/.test(text);
}

/** A plain `break` in an inner loop ends only that one. */
function breaksOut(node: SyntaxNode): boolean {
  return childrenOf(node).some((child) => {
    if (child.type === 'Command') return child.name?.value === 'break';
    return !['For', 'While', 'ArithmeticFor'].includes(child.type) && breaksOut(child);
  });
}

function isNode(value: unknown): value is SyntaxNode {
  return typeof value === 'object' && value !== null && 'type' in value;
}
