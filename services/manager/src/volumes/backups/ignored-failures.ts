// A script exits with 0 after "pg_dump | gpg" or "pg_dump; echo done", whatever became of pg_dump. So the commands that
// handle the data report a failure on a descriptor of their own. The script goes on as written, and so still cleans up.
import { type Command, type Pipeline, parse, type SyntaxNode } from 'unbash';
import { childrenOf, type Insertion, isItemLoop, withInsertions, withoutComments } from './shell-syntax.ts';

/** Also matches a path, or a variable such as $PG_DUMP. */
const named = (names: string): RegExp => new RegExp(`(?<![\\w.-])(${names})(_bin|_cmd)?(?![\\w./-])`, 'i');
const DUMPER = named(
  'pg_?dump(all)?|pg_basebackup|mysql(dump|pump)|mariadb-(dump|backup)|(maria|xtra)backup|mongodump',
);
const LOADER = named('psql|pg_restore|mysql|mariadb|mongorestore');
const FILTER = named('g(un)?zip|pigz|(un)?(xz|zstd|lz4)|b(un)?zip2|(xz|bz|z|zstd)cat|gpg2?|r?age|openssl|base64|tar');
/** These run their arguments. */
const WRAPPER = /(^|\/)(exec|time|env|nice|ionice|timeout|gosu|su-exec|su|sudo|runuser|setpriv)$/;
/** With these, a program handles no data. */
const OTHER_TASK = /^(--version|--help|-V|--import|--list.*)$/;
const STATEMENT_OPTION = /^(-[a-zA-Z]{0,4}[ce]|--(command|execute).*)$/;
const GREP = named('[ef]?grep');
const SIGPIPE_CODE = 141;
/** The codes with which these programs warn. */
const WARNING_CODES: readonly (readonly [RegExp, number])[] = [
  [named('tar|pg_restore'), 1],
  [named('g(un)?zip|zcat'), 2],
];
const REPORT = /skep: exit code \d+ in line \d+/;

/** What a script does with a command's exit code. `tolerated` is an explicit `|| true`. */
export type Handling = 'ignored' | 'tested' | 'tolerated';

export interface Call {
  readonly command: Command;
  readonly handling: Handling;
  /** Set if it is a part of one. */
  readonly pipeline?: Pipeline;
}

interface Source {
  readonly script: string;
  readonly hasPipefail: boolean;
}

export interface ReportOptions {
  /** The descriptor for reports, which the caller opens. */
  readonly fd: number;
  /** The script's path, for reports. */
  readonly name: string;
  /** What the caller does with the script's own exit code. */
  readonly handling: Handling;
  readonly hasPipefail: boolean;
}

export function isFailureReport(errorLine: string): boolean {
  return REPORT.test(errorLine);
}

/** Returns the same script if it ignores no such failure, or cannot be parsed. Its line numbers stay. */
export function withFailureReports(script: string, { fd, name, handling, hasPipefail }: ReportOptions): string {
  const source = { script, hasPipefail: hasPipefail || /\bpipefail\b|PIPESTATUS/.test(withoutComments(script)) };
  const insertions = callsIn(source, handling).flatMap((call): readonly Insertion[] => {
    const { command, pipeline } = call;
    if (call.handling !== 'ignored' || !handlesData(call)) return [];
    // Where "time" is a program, it must stay in front of its command.
    const startAt = pipeline?.commands[0] === command ? startOf(pipeline) : command.pos;
    const line = script.slice(0, command.pos).split('\n').length;
    return [
      [startAt, ' { '],
      [command.end, ` || skep_report ${line} ,${allowedCodesOf(command).join(',')},; } `],
    ];
  });
  if (insertions.length === 0) return script;
  const message = `skep: exit code $1 in line $2${name && ` of ${name}`}`;
  const body = `set -- $? "$@"; case $3 in *,$1,*) ;; *) echo "${message}" >&${fd} ;; esac; return $1;`;
  return `skep_report() { ${body} }; ${withInsertions(script, insertions)}`;
}

/** The script's simple commands, other than calls of its own functions. None if it cannot be parsed. */
export function callsIn(source: Source, handling: Handling): readonly Call[] {
  const tree = parse(source.script);
  if ((tree.errors?.length ?? 0) > 0) return [];
  const functions = descendantsOf(tree).flatMap((node) => (node.type === 'Function' ? [node] : []));
  const bodies = new Map(functions.map(({ name, body }) => [name.value, body]));
  const visited = new Set<string>();
  const follow = (call: Call): readonly Call[] => {
    const name = call.command.name?.value ?? '';
    const body = bodies.get(name);
    if (body === undefined) return [call];
    if (visited.has(`${call.handling} ${name}`)) return [];
    visited.add(`${call.handling} ${name}`);
    return walk(body, call.handling, source).flatMap(follow);
  };
  const calls = walk(tree, handling, source).flatMap(follow);
  // A function may be called in several ways, and the most lenient one counts.
  const ordered = ['ignored', 'tested', 'tolerated'].flatMap((one) => calls.filter((call) => call.handling === one));
  return [...new Map(ordered.map((call) => [call.command, call])).values()];
}

function walk(node: SyntaxNode, handling: Handling, source: Source): readonly Call[] {
  if (node.type === 'Command') return [{ command: node, handling }];
  if (node.type === 'Function') return [];
  return childrenOf(node).flatMap((child, index, all): readonly Call[] => {
    const own = handling === 'tolerated' ? handling : (handlingIn(node, child, all[index + 1], source) ?? handling);
    const isPiped = node.type === 'Pipeline' && child.type === 'Command';
    return isPiped ? [{ command: child, handling: own, pipeline: node }] : walk(child, own, source);
  });
}

/** Undefined if the child's exit code is handled as its parent's is. */
function handlingIn(
  parent: SyntaxNode,
  child: SyntaxNode,
  next: SyntaxNode | undefined,
  { script, hasPipefail }: Source,
): Handling | undefined {
  const textOf = (node: SyntaxNode | undefined): string => (node ? script.slice(node.pos, node.end) : '');
  if (parent.type === 'Pipeline') return hasPipefail || next === undefined ? undefined : 'ignored';
  if ('clause' in parent && child === parent.clause) return 'tested';
  if (parent.type === 'For' || parent.type === 'While' || parent.type === 'ArithmeticFor') {
    return isItemLoop(parent, script) && !/\b(return|exit) 0\b/.test(textOf(parent)) ? undefined : 'tested';
  }
  if (parent.type === 'AndOr' && next !== undefined && parent.operators.includes('||')) {
    return /^(true|:)$/.test(textOf(parent.commands.at(-1))) ? 'tolerated' : 'tested';
  }
  if (child.type !== 'Statement') return undefined;
  // The braces would change the process that $! names.
  if (child.background === true) return script.includes('$!') ? 'tolerated' : undefined;
  return /\$\?|PIPESTATUS/.test(textOf(next)) ? 'tested' : undefined;
}

function descendantsOf(node: SyntaxNode): readonly SyntaxNode[] {
  return [node, ...childrenOf(node).flatMap(descendantsOf)];
}

function startOf({ pos, prefixes }: Pipeline): number {
  return prefixes.findLast(({ type }) => type === 'Negation')?.end ?? pos;
}

/** A program that dumps or loads, and any command in a pipeline with such a program, a compressor or a cipher. */
function handlesData({ command, pipeline }: Call): boolean {
  if (pipeline === undefined || pipeline.commands.length === 1) return runs(command, DUMPER) || loads(command);
  const members = descendantsOf(pipeline).flatMap((node) => (node.type === 'Command' ? [node] : []));
  // A grep may find nothing. With -q it only looks for something, and cuts the others off.
  const isProbe = (one: Command): boolean => runs(one, GREP) && one.args.some(({ text }) => /^-\w*q/.test(text));
  if (runs(command, GREP) || members.some(isProbe)) return false;
  return members.some((one) => runs(one, DUMPER) || runs(one, FILTER) || loads(one));
}

function loads(command: Command): boolean {
  return runs(command, LOADER) && !command.args.some(({ text }) => STATEMENT_OPTION.test(text));
}

function runs({ name, args }: Command, program: RegExp): boolean {
  if (name === undefined || args.some(({ text }) => OTHER_TASK.test(text))) return false;
  if (!WRAPPER.test(name.value)) return program.test(name.value);
  // "mysql" is also the user that a wrapper changes to.
  return args.some(({ text }) => text !== 'mysql' && program.test(text));
}

/** A command may lose its reader, as `yes` does. For a dump, that means that it was cut off. */
function allowedCodesOf(command: Command): readonly number[] {
  const warnings = WARNING_CODES.flatMap(([program, code]) => (runs(command, program) ? code : []));
  return runs(command, DUMPER) ? [] : [SIGPIPE_CODE, ...warnings];
}

export function isDataProgram(name: string): boolean {
  return [DUMPER, LOADER, FILTER].some((program) => program.test(name));
}
