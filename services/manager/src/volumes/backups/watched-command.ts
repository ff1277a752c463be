// Applies `withFailureReports` to a policy's command, and to the script files that it runs. A rewritten file is passed
// in a variable, because it may hold passwords, and the engine's events show a command line.
import { posix } from 'node:path';
import { shellQuote } from '@skep/base';
import type { CommandArgument } from 'unbash';
import { isDataProgram, withFailureReports } from './ignored-failures.ts';
import { type Call, callsIn } from './script-calls.ts';
import { findScript, SCRIPT_BYTES_MAX, SHELL, spareDescriptors, withoutComments } from './shell-syntax.ts';

/** Each costs an exec. */
const FILES_MAX = 8;
const PLAIN_PATH = /^[\w./+-]+$/;
/** These run their arguments, and keep the environment and open descriptors. */
const WRAPPER = /(^|\/)(exec|nice|ionice|timeout|gosu|su-exec)$/;
const SHEBANG = /^#! *(\S*\/(?:env +)?(?:ba|da|a)?sh(?: +-[eux]+)?) *\n/;
/** It names the script's file only if the shell has read that itself. */
const OWN_PATH = /\$(\{)?BASH_SOURCE(?:\[0\])?(?![\w[])/g;
/** With these, a script could notice that it does not run from its file. */
const INTROSPECTION = [
  /BASH_(SOURCE|LINENO)|FUNCNAME|\/proc\//,
  /(^|[;&|({`!]|\b(if|then|else|do|while|until))[ \t]*(\S*\/)?(caller|pidof|pgrep|ps)\b/m,
];
/** Taken for the script's directory. */
const VARIABLE_PREFIX = /^\$.*?\/(?=[\w./+-]+$)/;

/** Arguments: a directory, a name, and whether the name is a program. Prints the file's path, and then its text. */
const READ_SCRIPT = `cd "$1" || exit
file=$2
[ "$3" = false ] || { file=$(command -v "$2") && [ -x "$file" ] && [ "$(head -c 2 "$file")" = '#!' ]; } || exit
[ -f "$file" ] && echo "$file" && head -c ${SCRIPT_BYTES_MAX} "$file"`;

export interface WatchedCommand {
  readonly words: readonly string[];
  /** As NAME=VALUE. */
  readonly environment: readonly string[];
  /** The command as written, and the text of the script files that it runs. */
  readonly source: string;
}

/** Runs a command where the policy's command will run. Gives its output, or undefined if it fails. */
export type ReadOutput = (command: readonly string[]) => Promise<string | undefined>;

interface FileCall {
  readonly call: Call;
  readonly word: CommandArgument;
  /** Otherwise it is a shell's operand. */
  readonly isProgram: boolean;
}

interface ScriptFile extends FileCall {
  readonly path: string;
  readonly text: string;
  /** The text of the files that it sources. */
  readonly libraries: string;
}

/** The words are the same array if there is nothing to watch. */
export async function toWatchedCommand(command: readonly string[], read: ReadOutput): Promise<WatchedCommand> {
  const words = findScript(command) === -1 ? ['/bin/sh', '-c', command.map(shellQuote).join(' ')] : command;
  const scriptAt = findScript(words);
  const script = words[scriptAt] ?? '';
  const keepsEnvironment = SHELL.test(words[0] ?? '') || WRAPPER.test(words[0] ?? '');
  const files = keepsEnvironment ? await readFiles(script, read) : [];
  const whole = [script, ...files.flatMap(({ text, libraries }) => [text, libraries])].join('\n');
  const unchanged = { words: command, environment: [], source: whole };
  const [fd] = spareDescriptors(whole);
  if (fd === undefined) return unchanged;
  const environment: string[] = [];
  let rewritten = script;
  for (const { call, word, isProgram, path, text, libraries } of files.toSorted((a, b) => b.word.pos - a.word.pos)) {
    const variable = `SKEP_SCRIPT_${environment.length}`;
    const source = text.replace(OWN_PATH, (_, brace = '') => `$${brace}0`);
    // A caller that retries runs the whole script again.
    const handling = call.handling === 'ignored' ? 'ignored' : 'tested';
    const watched = withFailureReports(source, { fd, name: path, handling, hasPipefail: false, libraries });
    const looksAtItself = INTROSPECTION.some((pattern) => pattern.test(withoutComments(`${source}\n${libraries}`)));
    const entry = `${variable}=unset ${variable}; ${watched}`;
    const shell = isProgram ? SHEBANG.exec(text)?.[1] : '';
    if (watched === source || shell === undefined || looksAtItself) continue;
    if (Buffer.byteLength(entry) > SCRIPT_BYTES_MAX) continue;
    environment.push(entry);
    const replacement = `${shell} -c 'eval "$${variable}"' ${path}`;
    rewritten = `${rewritten.slice(0, word.pos)}${replacement}${rewritten.slice(word.end)}`;
  }
  // A single pipeline needs only `withPipefail`.
  if (words === command && /[;\n]/.test(script.trim())) {
    rewritten = withFailureReports(rewritten, { fd, name: '', handling: 'ignored', hasPipefail: true });
  }
  const final = `exec ${fd}>&2; ${rewritten}`;
  if (rewritten === script || Buffer.byteLength(final) > SCRIPT_BYTES_MAX) return unchanged;
  return { words: words.with(scriptAt, final), environment, source: whole };
}

async function readFiles(script: string, read: ReadOutput): Promise<readonly ScriptFile[]> {
  const [start = '', directory = '.'] = /^\s*cd +([\w./+-]+) *(?:&&|;|\n)/.exec(script) ?? [];
  const isDirectoryKnown = !/\bcd\b/.test(script.slice(start.length));
  const calls = callsIn({ script, hasPipefail: true }, 'ignored');
  const candidates = calls
    .flatMap((call) => (call.handling === 'tolerated' ? [] : (fileCallOf(call, calls.length === 1) ?? [])))
    .filter(({ word }) => isDirectoryKnown || literalOf(word).startsWith('/'));
  let readCount = 0;
  const readFile = async (name: string, isProgram: boolean): Promise<Pick<ScriptFile, 'path' | 'text'> | undefined> => {
    readCount += 1;
    if (readCount > FILES_MAX) return undefined;
    const output = await read(['/bin/sh', '-c', READ_SCRIPT, 'sh', directory, name, String(isProgram)]);
    const [, path = '', text = ''] = /^(.*)\n([^\0]*)$/.exec(output ?? '') ?? [];
    return PLAIN_PATH.test(path) ? { path, text } : undefined;
  };
  const files: ScriptFile[] = [];
  for (const candidate of candidates) {
    const file = await readFile(literalOf(candidate.word), candidate.isProgram);
    if (file === undefined) continue;
    const texts: (string | undefined)[] = [];
    for (const name of sourcedBy(file.text)) {
      texts.push((await readFile(name.startsWith('/') ? name : `${posix.dirname(file.path)}/${name}`, false))?.text);
    }
    // What is not known may depend on how the script is run.
    const isKnown = texts.every((text) => text !== undefined && sourcedBy(text).length === 0);
    if (isKnown) files.push({ ...candidate, ...file, libraries: texts.join('\n') });
  }
  return files;
}

/** The paths of the files that the script sources: absolute, or from its own directory. */
function sourcedBy(script: string): readonly string[] {
  return callsIn({ script, hasPipefail: true }, 'ignored').flatMap(({ command: { name, args } }) => {
    const [file] = args;
    const isSourced = file?.type === 'Word' && ['.', 'source'].includes(name?.value ?? '');
    return isSourced ? file.value.replace(VARIABLE_PREFIX, '') : [];
  });
}

/** The word that may name a script file. A bare name counts only if it is the whole command. */
function fileCallOf(call: Call, isAlone: boolean): FileCall | undefined {
  const { name, args } = call.command;
  if (name === undefined) return undefined;
  const looksLikeFile = (word: CommandArgument): boolean => /\/|\.(ba)?sh$/.test(literalOf(word));
  const isShell = (word: CommandArgument): boolean => SHELL.test(literalOf(word));
  const program = WRAPPER.test(name.value) ? args.find((one) => isShell(one) || looksLikeFile(one)) : name;
  if (program === undefined) return undefined;
  const operand = args.find((one) => one.pos > program.pos && !/^-[eux]+$/.test(literalOf(one)));
  const word = isShell(program) ? operand : program;
  if (word === undefined || !/^[^-+]/.test(literalOf(word))) return undefined;
  const isProgram = word === program;
  const isCandidate = !isProgram || (!isDataProgram(literalOf(word)) && (isAlone || looksLikeFile(word)));
  return isCandidate ? { call, word, isProgram } : undefined;
}

/** Empty unless the word is a path that needs no quotes and no expansion. */
function literalOf(word: CommandArgument): string {
  return word.type === 'Word' && PLAIN_PATH.test(word.value) ? word.value : '';
}
