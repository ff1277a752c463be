// Makes `pg_dump | gzip` fail if pg_dump does. The shell's own option cannot do that: Debian 12's dash lacks it, and it
// also fails `yes | tool`. So each command of a pipeline reports its exit code while a subshell holds its pipes open.
// A command that reports after its reader has only lost that reader, and one that reports before has ended the data.
import { type CommandNode, type Pipeline, parse, type SyntaxNode } from 'unbash';
import {
  childrenOf,
  findScript,
  type Insertion,
  isItemLoop,
  SCRIPT_BYTES_MAX,
  spareDescriptors,
  startOf,
  withInsertions,
  withoutComments,
} from './shell-syntax.ts';

/** Such a script deals with its pipes itself. */
const OWN_HANDLING = /\+o pipefail|\$\{?PIPESTATUS|-s lastpipe/;

/**
 * `set -e` and `set -x` must apply to the user's commands alone. The last function takes the number of commands, and
 * reads for each its position, its exit code and the highest one that is no failure. They all share one line, so that
 * the shell's errors keep their line numbers.
 */
const FUNCTIONS = `skep_clear_options() { skep_options=$-; set +ex; };
skep_restore_options() { case $skep_options in *e*) set -e ;; esac; case $skep_options in *x*) set -x ;; esac; };
skep_pipe_status() {
  left=$1 ended=, result=0;
  while IFS=' ' read -r position code allowed; do
    case $ended in *,$((position + 1)),*) ;; *) [ "$code" -le "$allowed" ] || result=$code ;; esac;
    left=$((left - 1)) ended=$ended$position,;
  done;
  return "$((left == 0 ? result : 1))";
}; `.replace(/\n\s*/g, ' ');

/** Returns the same array unless the command passes a script with a pipeline or a loop to a shell. */
export function withPipefail(command: readonly string[]): readonly string[] {
  const scriptAt = findScript(command);
  const script = command[scriptAt];
  if (script === undefined || OWN_HANDLING.test(withoutComments(script))) return command;
  const tree = parse(script);
  const [reports, output] = spareDescriptors(script);
  if ((tree.errors?.length ?? 0) > 0 || reports === undefined || output === undefined) return command;
  // The subshells would reset the exit code of the command before.
  const pipelines = pipelinesIn(tree).filter(({ pos, end }) => !script.slice(pos, end).includes('$?'));
  const loops = itemLoopsIn(tree, script);
  // At one offset, this order keeps a loop inside its pipeline, and a pipeline inside its loop.
  const insertions = [
    ...loops.map(({ loop }): Insertion => [loop.end, `; (exit $skep_loop_${loop.pos}); } `]),
    ...pipelines.flatMap((pipeline) => insertionsFor(pipeline, reports, output)),
    ...pipelines.flatMap(({ commands }) => commands.slice(0, -1).flatMap(loopInsertionsFor)),
    ...loops.flatMap(({ loop: { pos }, last }): readonly Insertion[] => [
      [pos, `{ skep_loop_${pos}=0; `],
      [last.end, `; skep_code=$?; { [ $skep_code = 0 ] || skep_loop_${pos}=$skep_code; } `],
    ]),
  ];
  if (insertions.length === 0) return command;
  const rewritten = `${FUNCTIONS}${withInsertions(script, insertions)}`;
  return Buffer.byteLength(rewritten) > SCRIPT_BYTES_MAX ? command : command.with(scriptAt, rewritten);
}

/** Leaves out those in the background, and those that only test whether grep finds something. */
function pipelinesIn(node: SyntaxNode): readonly Pipeline[] {
  if ((node.type === 'Statement' && node.background === true) || (node.type === 'Pipeline' && isTest(node))) return [];
  const inner = childrenOf(node).flatMap(pipelinesIn);
  return node.type === 'Pipeline' && node.commands.length > 1 ? [node, ...inner] : inner;
}

/** The loops whose last command does each item's work. The shell would report only its result for the last item. */
function itemLoopsIn(
  node: SyntaxNode,
  script: string,
): readonly { readonly loop: SyntaxNode; readonly last: SyntaxNode }[] {
  const inner = childrenOf(node).flatMap((one) => itemLoopsIn(one, script));
  const last = node.type === 'While' || node.type === 'For' ? node.body.commands.at(-1) : undefined;
  if (last === undefined || last.background === true || script.slice(node.pos, node.end).includes('$?')) return inner;
  return isItemLoop(node, script) && doesWork(last.command) ? [...inner, { loop: node, last: last.command }] : inner;
}

/** Not a test, whose failure may only skip an item. */
function doesWork(node: SyntaxNode): boolean {
  if (node.type === 'Pipeline') return node.prefixes.length === 0 && node.commands.slice(-1).every(doesWork);
  return node.type !== 'AndOr' && !isFilter(node) && !(node.type === 'Command' && grepArgumentsOf(node));
}

function isFilter(node: SyntaxNode): boolean {
  return node.type === 'TestCommand' || (node.type === 'Command' && ['[', 'test'].includes(node.name?.value ?? ''));
}

function isTest({ prefixes, commands }: Pipeline): boolean {
  const words = grepArgumentsOf(commands.at(-1));
  const isNegated = prefixes.some(({ type }) => type === 'Negation');
  return words !== undefined && (isNegated || words.some((word) => /^(-\w*q|--quiet$)/.test(word)));
}

/** Undefined for another program. */
function grepArgumentsOf(node: CommandNode | undefined): readonly string[] | undefined {
  const isGrep = node?.type === 'Command' && node.name?.value.endsWith('grep') === true;
  return isGrep ? node.args.map(({ text }) => text) : undefined;
}

/** `reports` and `output` are file descriptors that the script does not use. */
function insertionsFor(pipeline: Pipeline, reports: number, output: number): readonly Insertion[] {
  const { commands } = pipeline;
  const start = ' ( { skep_clear_options; } 2>/dev/null; {';
  const end = `; } ${reports}>&1 >&${output} | skep_pipe_status ${commands.length} ) ${output}>&1`;
  return commands.flatMap((command, index): readonly Insertion[] => {
    const [isFirst, isLast] = [index === 0, index === commands.length - 1];
    // As a filter, grep may find nothing.
    const allowed = !isLast && grepArgumentsOf(command) !== undefined ? 1 : 0;
    // It also exits with the code, for a script that has set the shell's own option.
    const report = `skep_code=$?; echo "${index} $skep_code ${allowed}" >&${reports}; exit $skep_code`;
    return [
      [isFirst ? startOf(pipeline) : command.pos, `${isFirst ? start : ''} { ( skep_restore_options; `],
      [command.end, ` ) ${reports}>&- ${output}>&-; ${report}; }${isLast ? end : ''} `],
    ];
  });
}

/** In `while read db; do [ $db = shop ] && dump; done`, a false test skips an item, and only `dump` fails the loop. */
function loopInsertionsFor(node: CommandNode): readonly Insertion[] {
  if (node.type === 'Redirected') return loopInsertionsFor(node.command);
  const last = node.type === 'While' || node.type === 'For' ? node.body.commands.at(-1) : undefined;
  const list = last?.background === true ? undefined : last?.command;
  if (list?.type !== 'AndOr' || list.operators.includes('||')) return [];
  // After any other command, a false test may mean that this has failed.
  const count = list.commands.findIndex((one) => !isFilter(one));
  if (count <= 0) return [];
  const skips = list.commands.slice(0, count).map(({ end }): Insertion => [end, ' || continue; : ']);
  return [...skips, [list.end, '; (exit $?) || exit $? ']];
}
