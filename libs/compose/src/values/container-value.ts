import { type Parsed, problem, value } from './parsed.ts';
import type { Ulimit } from '@skep/contracts';

/** The user's environment, which supplies variables that are named without a value. */
export type Environment = Readonly<Record<string, string | undefined>>;

/** NET_ADMIN and cap_net_admin are CAP_NET_ADMIN. */
export function capabilityName(text: string): string {
  const upper = text.toUpperCase();
  return upper === 'ALL' || upper.startsWith('CAP_') ? upper : `CAP_${upper}`;
}

/** The name of the variable that a line of an environment sets. */
export function envName(line: string): string {
  return line.split('=', 1)[0] ?? line;
}

/** NAME=VALUE as it is; NAME alone takes its value from the user's environment. */
export function resolveEnv(line: string, environment: Environment): Parsed<string> {
  const name = envName(line);
  if (name === '' || /\s/.test(name)) return problem('NAME=VALUE');
  if (line.includes('=')) return value(line);
  const inherited = environment[name];
  return inherited === undefined
    ? problem('NAME=VALUE, or the name of a variable that is set in the environment')
    : value(`${name}=${inherited}`);
}

/** The lines of an environment file, without blank lines and comments. */
export function envFileLines(content: string): readonly string[] {
  return content
    .split(/\r?\n/)
    .map((line) => line.trimStart())
    .filter((line) => line !== '' && !line.startsWith('#'));
}

/** Docker writes HOST:IP (or HOST=IP); the hosts file, and so the contract, "IP HOST". */
export function parseHost(text: string): Parsed<string> {
  const found = /^([^\s:=]+)[:=]\[?([^\s\]]+)\]?$/.exec(text);
  return found === null ? problem('HOST:IP') : value(`${found[2]} ${found[1]}`);
}

/** nofile=1024:2048; one number stands for both limits, -1 for none. */
export function parseUlimit(text: string): Parsed<Ulimit> {
  const found = /^([a-z]+)=(-?\d+)(?::(-?\d+))?$/.exec(text);
  if (found === null) return problem('NAME=SOFT[:HARD], such as nofile=1024:2048');
  const soft = Number(found[2]);
  return value({ name: found[1] ?? '', soft, hard: found[3] === undefined ? soft : Number(found[3]) });
}
