import { REDACTED, redactEnvironment, redactOptions, redactorOf } from '../redacted-values.ts';
import { CONTAINER_RULES } from './docker-fields.ts';

type Json = Readonly<Record<string, unknown>>;

/** Fields of an engine's answers that hold environment values or credentials, by their paths. `*` is any list item. */
const REDACTIONS = {
  // An inspection has the top-level fields of the create request under "Config".
  container: Object.fromEntries(
    Object.entries(CONTAINER_RULES).flatMap(([path, { redact }]) =>
      redact === undefined ? [] : [[path.startsWith('HostConfig.') ? path : `Config.${path}`, redact] as const],
    ),
  ),
  image: { 'Config.Env': redactEnvironment, 'ContainerConfig.Env': redactEnvironment, 'ContainerConfig.Cmd': () => [] },
  history: { '*.CreatedBy': () => REDACTED },
  volume: { Options: redactOptions, Status: () => ({}) },
  diskUsage: { 'Volumes.*.Options': redactOptions, 'BuildCache.*.Description': () => REDACTED },
  info: { HttpProxy: () => REDACTED, HttpsProxy: () => REDACTED },
  top: { 'Processes.*': withoutArguments },
  event: { Action: withoutCommand, status: withoutCommand },
} as const;

/** The fields of a container's inspection that may quote those values. */
const CONTAINER_TEXTS = ['State.Error', 'State.Health.Log.*.Output'];

export type EngineAnswerKind = keyof typeof REDACTIONS;

/** An engine's answer as a viewer may see it. */
export function redactEngineAnswer<T>(kind: EngineAnswerKind, answer: T): T {
  const hidden: unknown[] = [];
  let redacted: unknown = answer;
  for (const [path, redact] of Object.entries<(value: never) => unknown>(REDACTIONS[kind])) {
    redacted = replaceAt(redacted, path.split('.'), (value) => {
      hidden.push(value);
      return redact(value);
    });
  }
  if (kind !== 'container') return redacted as T;
  const redact = redactorOf(hidden);
  return CONTAINER_TEXTS.reduce((rest, path) => replaceAt(rest, path.split('.'), redact), redacted) as T;
}

function replaceAt(value: unknown, [key, ...rest]: readonly string[], redact: (value: never) => unknown): unknown {
  if (!value) return value;
  if (key === undefined) return redact(value as never);
  if (Array.isArray(value)) return value.map((item) => replaceAt(item, rest, redact));
  return { ...value, [key]: replaceAt((value as Json)[key], rest, redact) };
}

/** The action of an exec event ends with the command line. */
function withoutCommand(action: string): string {
  return action.replace(/^(exec_\w+): .*$/s, `$1: ${REDACTED}`);
}

/** The last column is a command line, which may be that of a dump or an exec, or have the content of a secret. */
function withoutArguments(columns: readonly string[]): readonly string[] {
  return [...columns.slice(0, -1), ...columns.slice(-1).map((command) => command.replace(/\s.*/s, ` ${REDACTED}`))];
}
