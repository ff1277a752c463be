// A script exits with 0 after "pg_dump | gpg" or "pg_dump; echo done", whatever became of pg_dump. So the commands that
// handle the data report a failure on a descriptor of their own. The script goes on as written, and so still cleans up.
import { type Call, callsIn, commandsIn, type Place } from './script-calls.ts';
import { type Insertion, startOf, withInsertions, withoutComments } from './shell-syntax.ts';

/** Also matches a path, or a variable such as $PG_DUMP. */
const named = (names: string): RegExp => new RegExp(`(?<![\\w.-])(${names})(_bin|_cmd)?(?![\\w./-])`, 'i');
const DUMPER = named(
  'pg_?dump(all)?|pg_basebackup|mysql(dump|pump)|mariadb-(dump|backup)|(maria|xtra)backup|mongodump',
);
const LOADER = named('pg_restore|mongorestore');
const FILTER = named('g(un)?zip|pigz|(un)?(xz|zstd|lz4)|b(un)?zip2|(xz|bz|z|zstd)cat|gpg2?|r?age|openssl|base64|tar');
const GREP = named('[ef]?grep');
/** These fail if there is nothing to list. */
const LISTER = named('find|ls');
/** It exits with 2 after a warning. */
const GZIP = named('g(un)?zip|zcat');
/** These run their arguments. */
const WRAPPER = /(^|\/)(exec|time|env|nice|ionice|timeout|flock|gosu|su-exec|su|sudo|runuser|setpriv)$/;
/** With these, a program handles no data. */
const OTHER_TASK = /^(--version|--help|-V|--import|--list.*)$/;
const CLIENT = named('psql|mysql|mariadb');
/** With one of these, a client runs a statement instead of loading its input. */
const STATEMENT_OPTION = /^(-[a-zA-Z]{0,4}[ce]|--(command|execute).*)$/;
const SIGPIPE_CODE = 141;
const ERREXIT = /^(#!.* -\w*e|\s*set .*(-[a-z]*e|errexit))/m;
const PIPEFAIL = /^\s*set .*-\w*o pipefail/m;

const REPORT = /skep: (exit code (\d+) of (.*))$/;
const ATTEMPT = ' (an attempt)';
const NEW_LOOP = 'skep: a loop begins';

export interface ReportOptions {
  /** The descriptor for reports, which the caller opens. */
  readonly fd: number;
  /** The script's path, for reports. */
  readonly name: string;
  /** What the caller does with the script's own exit code. */
  readonly handling: Place['handling'];
  readonly hasPipefail: boolean;
  /** The text of the files that it sources. */
  readonly libraries?: string;
}

/** Reads the reports in a script's error output. */
export class FailureReports {
  private readonly failures: string[] = [];
  /** By command, the failures that another attempt of the present loop may make up for. */
  private readonly attempts = new Map<string, string>();

  get first(): string | undefined {
    return [...this.failures, ...this.attempts.values()][0];
  }

  /** False if the line is the script's own. */
  take(line: string): boolean {
    const [, report, code, command = ''] = REPORT.exec(line) ?? [];
    if (line.endsWith(NEW_LOOP)) {
      this.failures.push(...this.attempts.values());
      this.attempts.clear();
    } else if (report === undefined) return false;
    else if (code === '0') this.attempts.delete(command);
    else if (command.endsWith(ATTEMPT)) this.attempts.set(command, report.replace(ATTEMPT, ''));
    else this.failures.push(report);
    this.failures.splice(1);
    return true;
  }
}

/** Returns the same script if it ignores no such failure, or cannot be parsed. Its line numbers stay. */
export function withFailureReports(script: string, options: ReportOptions): string {
  const { fd, name, handling, libraries = '' } = options;
  const whole = `${script}\n${libraries}`;
  if (ERREXIT.test(whole) && PIPEFAIL.test(whole)) return script;
  const hasPipefail = options.hasPipefail || /\bpipefail\b|PIPESTATUS/.test(withoutComments(whole));
  const calls = callsIn({ script: whole, hasPipefail }, handling)
    .filter(({ command, loop }) => Math.max(command.pos, loop?.pos ?? 0) < script.length)
    // In braces, "|&" would apply before the command's own redirections.
    .filter(({ command }) => !/^\s*\|&/.test(script.slice(command.end)))
    // The report would switch errexit off inside a function.
    .filter((call) => call.isWrapper !== true || !ERREXIT.test(whole))
    .filter((call) => ['ignored', 'retried'].includes(call.handling) && handlesData(call));
  if (calls.length === 0) return script;
  const loops = [...new Set(calls.flatMap(({ loop }) => loop ?? []))];
  const insertions = [
    ...loops.map(({ pos }): Insertion => [pos, `{ echo '${NEW_LOOP}' >&${fd}; `]),
    ...calls.flatMap((call) => insertionsFor(call, script, name)),
    ...loops.map(({ end }): Insertion => [end, '; } ']),
  ];
  // Arguments: the command's description, and the exit codes that are no failure.
  const body = `set -- $? "$@"; case $3 in *,$1,*) ;; *) echo "skep: exit code $1 of $2" >&${fd} ;; esac; return $1;`;
  return `skep_report() { ${body} }; ${withInsertions(script, insertions)}`;
}

export function isDataProgram(name: string): boolean {
  return [DUMPER, LOADER, CLIENT, FILTER].some((program) => program.test(name));
}

function insertionsFor(call: Call, script: string, name: string): readonly Insertion[] {
  const { command, pipeline, loop } = call;
  const program = /^[\w./-]+$/.test(command.name?.value ?? '') ? command.name?.value : 'a command';
  const line = script.slice(0, command.pos).split('\n').length;
  const description = `${program} in line ${line}${name && ` of ${name}`}${loop ? ATTEMPT : ''}`;
  // A command may lose its reader, as "yes" does. For a dump, that means that it was cut off.
  const allowed = runs(call, DUMPER) ? [] : [SIGPIPE_CODE, ...(runs(call, GZIP) ? [2] : [])];
  const report = `skep_report '${description}' ,${allowed.join(',')},`;
  return [
    // Where "time" is a program, it must stay in front of its command.
    [pipeline?.commands[0] === command ? startOf(pipeline) : command.pos, ' { '],
    [command.end, `${loop ? ` && ${report}` : ''} || ${report}; } `],
  ];
}

/** A program that dumps or loads, and any command in a pipeline with such a program, a compressor or a cipher. */
function handlesData(call: Call): boolean {
  const members = call.pipeline ? commandsIn(call.pipeline).map((command) => ({ command })) : [];
  // A grep may find nothing. With -q or -c it only looks for something, and may cut the others off.
  const isProbe = (one: Invocation): boolean => runs(one, GREP) && hasOption(one, /^-\w*[qc]/);
  if (runs(call, GREP) || runs(call, LISTER) || members.some(isProbe)) return false;
  const dumpsOrLoads = (one: Invocation): boolean =>
    runs(one, DUMPER) || runs(one, LOADER) || (runs(one, CLIENT) && !hasOption(one, STATEMENT_OPTION));
  if (dumpsOrLoads(call)) return true;
  return members.length > 1 && call.isWrapper !== true && members.some((one) => dumpsOrLoads(one) || runs(one, FILTER));
}

type Invocation = Pick<Call, 'command' | 'isWrapper'>;

function hasOption({ command }: Invocation, option: RegExp): boolean {
  return command.args.some(({ text }) => option.test(text));
}

export function runs(call: Invocation, program: RegExp): boolean {
  const { name, args } = call.command;
  if (name === undefined || hasOption(call, OTHER_TASK)) return false;
  if (call.isWrapper !== true && !WRAPPER.test(name.value)) return program.test(name.value);
  // "mysql" is also the user that a wrapper changes to.
  return args.some(({ text }) => text !== 'mysql' && program.test(text));
}
