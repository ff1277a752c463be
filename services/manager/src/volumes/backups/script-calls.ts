// The simple commands of a shell script, and what it does with their exit codes.
import { type Command, type Pipeline, parse, type SyntaxNode } from 'unbash';
import { childrenOf, isItemLoop } from './shell-syntax.ts';

/** From strict to lenient. `retried` is ignored after the last attempt. `tolerated` is an explicit `|| true`. */
const HANDLINGS = ['ignored', 'retried', 'tested', 'tolerated'] as const;
/** Without any of this after a command, its loop goes on whatever it does, and so does not retry it. */
const DECIDES = /\b(break|return|exit)\b|\$\?|PIPESTATUS|(&&|\bthen)\s+\w+=/;

export interface Place {
  readonly handling: (typeof HANDLINGS)[number];
  /** The outermost loop around it that retries or searches. */
  readonly loop?: SyntaxNode;
}

export interface Call extends Place {
  readonly command: Command;
  /** Set if it is a part of one. */
  readonly pipeline?: Pipeline;
  /** It calls a function of the script that runs its arguments. */
  readonly isWrapper?: boolean;
}

export interface Source {
  readonly script: string;
  readonly hasPipefail: boolean;
}

/** A function's commands stand for its calls. None if the script cannot be parsed. */
export function callsIn(source: Source, handling: Place['handling']): readonly Call[] {
  const tree = parse(source.script);
  if ((tree.errors?.length ?? 0) > 0) return [];
  const functions = descendantsOf(tree).flatMap((node) => (node.type === 'Function' ? [node] : []));
  const bodies = new Map(functions.map(({ name, body }) => [name.value, body]));
  const visited = new Set<string>();
  const follow = (call: Call): readonly Call[] => {
    const { command, pipeline: _, ...place } = call;
    const name = command.name?.value ?? '';
    const body = bodies.get(name);
    if (body === undefined) return [call];
    const own = commandsIn(body).some((one) => one.name?.text === '"$@"') ? [{ ...call, isWrapper: true }] : [];
    if (visited.has(`${call.handling} ${name}`)) return own;
    visited.add(`${call.handling} ${name}`);
    return [...own, ...walk(body, place, source).flatMap(follow)];
  };
  const calls = walk(tree, { handling }, source).flatMap(follow);
  // A function may be called in several ways, and the most lenient one counts.
  const ordered = HANDLINGS.flatMap((one) => calls.filter((call) => call.handling === one));
  return [...new Map(ordered.map((call) => [call.command, call])).values()];
}

export function commandsIn(node: SyntaxNode): readonly Command[] {
  return descendantsOf(node).filter((one) => one.type === 'Command');
}

function walk(node: SyntaxNode, place: Place, source: Source): readonly Call[] {
  if (node.type === 'Command') return [{ command: node, ...place }];
  if (node.type === 'Function') return [];
  return childrenOf(node).flatMap((child, index, all): readonly Call[] => {
    const own = place.handling === 'tolerated' ? place : placeIn(node, place, [child, all[index + 1]], source);
    const isPiped = node.type === 'Pipeline' && child.type === 'Command';
    return isPiped ? [{ command: child, ...own, pipeline: node }] : walk(child, own, source);
  });
}

function placeIn(
  parent: SyntaxNode,
  place: Place,
  [child, next]: readonly [SyntaxNode, SyntaxNode | undefined],
  { script, hasPipefail }: Source,
): Place {
  const textOf = (node: SyntaxNode | undefined): string => (node ? script.slice(node.pos, node.end) : '');
  const as = (handling: Place['handling']): Place => ({ ...place, handling });
  // In a loop, a test decides only whether there is another attempt.
  const tested = place.handling === 'retried' ? place : as('tested');
  if (parent.type === 'Pipeline') return hasPipefail || !next ? place : as(place.loop ? 'retried' : 'ignored');
  if (parent.type === 'For' || parent.type === 'While' || parent.type === 'ArithmeticFor') {
    if (isItemLoop(parent, script) && !/\b(return|exit) 0\b/.test(textOf(parent))) return place;
    return { handling: place.handling === 'tested' ? 'tested' : 'retried', loop: place.loop ?? parent };
  }
  if ('clause' in parent && child === parent.clause) return tested;
  if (parent.type === 'AndOr' && next !== undefined && parent.operators.includes('||')) {
    return as(/^(true|:)$/.test(textOf(parent.commands.at(-1))) ? 'tolerated' : 'tested');
  }
  if (child.type !== 'Statement') return place;
  const { loop } = place;
  const isInBody = loop !== undefined && 'body' in loop && loop.body === parent && place.handling === 'retried';
  if (isInBody && !DECIDES.test(script.slice(child.pos, loop.end))) return { handling: 'ignored' };
  // Whoever waits for it gets its exit code.
  if (child.background === true) return script.includes('$!') ? as('tolerated') : place;
  return /\$\?|PIPESTATUS/.test(textOf(next)) ? tested : place;
}

function descendantsOf(node: SyntaxNode): readonly SyntaxNode[] {
  return [node, ...childrenOf(node).flatMap(descendantsOf)];
}
