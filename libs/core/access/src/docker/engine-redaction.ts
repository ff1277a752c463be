import { REDACTED, redactEnvironment, redactOptions } from '../redaction.ts';

type Json = Readonly<Record<string, unknown>>;

/** Fields of an engine's answers that hold environment values or credentials, by their paths. `*` is any list item. */
const REDACTIONS = {
  container: {
    'Config.Env': redactEnvironment,
    'HostConfig.LogConfig.Config': redactOptions,
    'HostConfig.Mounts.*.VolumeOptions.DriverConfig.Options': redactOptions,
  },
  image: { 'Config.Env': redactEnvironment, 'ContainerConfig.Env': redactEnvironment, 'ContainerConfig.Cmd': () => [] },
  history: { '*.CreatedBy': () => REDACTED },
  volume: { Options: redactOptions, Status: () => ({}) },
  diskUsage: { 'Volumes.*.Options': redactOptions, 'BuildCache.*.Description': () => REDACTED },
  info: { HttpProxy: () => REDACTED, HttpsProxy: () => REDACTED },
  event: { Action: withoutCommand, status: withoutCommand },
} as const;

export type EngineAnswerKind = keyof typeof REDACTIONS;

/** An engine's answer as a viewer may see it. */
export function redactEngineAnswer<T>(kind: EngineAnswerKind, answer: T): T {
  return Object.entries<(value: never) => unknown>(REDACTIONS[kind]).reduce<unknown>(
    (value, [path, redact]) => replaceAt(value, path.split('.'), redact),
    answer,
  ) as T;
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
