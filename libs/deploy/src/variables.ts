// A checkout that lacks a variable must not take its value away from the running services.
import type { RevisionVariables, Service, StacksMethods } from '@skep/contracts';
import type { RpcClient } from '@skep/ports';
import { type Control, READ } from './control/control.ts';
import { failedWith } from './control/failed-call.ts';
import { servicesByKey } from './members.ts';
import { type Problem, refused } from './problems.ts';

/** A place where a Compose file asks for a variable, or for an optional env file. */
export interface VariableUse {
  /** For a file, its path. */
  readonly name: string;
  readonly isFile?: true;
  readonly state: 'value' | 'empty' | 'unset';
  /** file:line:column */
  readonly place: string;
  /** The setting that gets the value, such as services.web.image. */
  readonly path: readonly string[];
  /** As written, such as `image=app:${TAG}`. */
  readonly text: string;
}

/** A stack's resolved Compose file, and the variables that went into it. */
export interface ResolvedFile {
  readonly stack: string;
  readonly file: object;
  readonly variables: readonly VariableUse[];
}

interface RunningStack {
  readonly withValue: ReadonlySet<string>;
  readonly withoutValue: ReadonlySet<string>;
  readonly file?: object;
  /** By name in lower case. */
  readonly services: ReadonlyMap<string, Service>;
}

type Revisions = Pick<RpcClient<StacksMethods>, 'listRevisions' | 'getRevisionFile'>;

/** The names for the revision. A name that is set in one included project and unset in another is in neither list. */
export function toRevisionVariables(uses: readonly VariableUse[]): RevisionVariables {
  const namesIn = (state: VariableUse['state']): ReadonlySet<string> =>
    new Set(uses.flatMap((use) => (use.state === state ? use.name : [])));
  const [filled, empty, unset] = [namesIn('value'), namesIn('empty'), namesIn('unset')];
  return {
    withValue: [...filled].filter((name) => !unset.has(name)),
    withoutValue: [...new Set([...empty, ...unset])].filter((name) => !filled.has(name)),
  };
}

/** A problem for each variable that is unset, and has a value in the running revision. */
export async function findLostVariables(
  control: Control,
  stacks: Revisions,
  resolved: ResolvedFile,
): Promise<readonly Problem[]> {
  if (resolved.variables.every(({ state }) => state !== 'unset')) return [];
  const [revision, services] = await Promise.all([readRunningRevision(stacks, resolved.stack), servicesByKey(control)]);
  return computeLostVariables(resolved, { ...revision, services });
}

/**
 * The variables of the revisions back to the last successful deploy, and the newest recorded file. A manual change
 * keeps the other values, and after an unsuccessful deploy its predecessor may still run.
 */
async function readRunningRevision(stacks: Revisions, stack: string): Promise<Omit<RunningStack, 'services'>> {
  const { revisions } = await stacks.listRevisions({ stack }, READ);
  const applied = revisions.filter(({ state, rolledBack }) => state !== 'applying' && !rolledBack);
  const last = applied.findIndex((one) => one.state === 'succeeded' && (one.cause !== 'found' || one.variables));
  const running = last < 0 ? applied : applied.slice(0, last + 1);
  const namesOf = (list: keyof RevisionVariables): ReadonlySet<string> =>
    new Set(running.flatMap(({ variables }) => variables?.[list] ?? []));
  const names = { withValue: namesOf('withValue'), withoutValue: namesOf('withoutValue') };
  for (const { number } of applied) {
    const found = await stacks.getRevisionFile({ stack, number }, READ).catch((error: unknown) => {
      if (!failedWith(error, 'failed-precondition')) throw error;
    });
    if (found) return { ...names, file: JSON.parse(found.file) as object };
  }
  return names;
}

function computeLostVariables({ stack, file, variables }: ResolvedFile, running: RunningStack): readonly Problem[] {
  const { withValue, withoutValue } = running;
  const problems = new Map<string, Problem>();
  const unset = variables.filter(
    ({ name, state }) => state === 'unset' && (withValue.has(name) || !withoutValue.has(name)),
  );
  for (const uses of Map.groupBy(unset, ({ path }) => path.join('.')).values()) {
    const path = uses[0]?.path ?? [];
    const present = new Set(textsAt(file, path));
    const replaced = runningTexts(stack, path, running).filter((text) => !present.has(text));
    for (const use of uses) {
      const { name, place, isFile } = use;
      const dropped = isFile ? droppedNames(replaced, present) : [];
      // Where the revision does not know the name, a value in its place shows that it had one.
      const isLost = withValue.has(name) || (isFile ? dropped.length > 0 : replaced.some(matcherOf(use)));
      if (isLost && !problems.has(name)) problems.set(name, refused(`${place}: ${describeLoss(use, dropped)}`));
    }
  }
  return [...problems.values()];
}

function describeLoss({ name, isFile }: VariableUse, dropped: readonly string[]): string {
  return isFile
    ? `the env file ${name} is missing, but the running revision has ${dropped.join(', ') || 'values from it'}. ` +
        'Restore the file. If that is meant, create it empty.'
    : `variable ${name} is not set, but has a value in the running revision. ` +
        `Set it in the environment or an env file. If that is meant, set it to nothing: ${name}=`;
}

/** A setting's running values. The environment comes from the service itself, since a revision may not record it. */
function runningTexts(stack: string, path: readonly string[], { file, services }: RunningStack): readonly string[] {
  const [section, key = '', setting] = path;
  if (section !== 'services' || setting !== 'environment') return textsAt(file, path);
  return services.get(`${stack}_${key.replaceAll('.', '-')}`.toLowerCase())?.spec.task.container.env ?? [];
}

/** The values of a setting, in each form in which a file could have them: `KEY=VALUE`, a list's items, or its words. */
function textsAt(file: object | undefined, path: readonly string[]): readonly string[] {
  const textsOf = (value: unknown, prefix: string): readonly string[] => {
    if (value === undefined || value === null) return [];
    if (Array.isArray(value)) {
      const words = value.every((item) => typeof item === 'string') ? [value.join(' ')] : [];
      return [...(value as unknown[]), ...words].flatMap((item) => [...textsOf(item, ''), ...textsOf(item, prefix)]);
    }
    if (typeof value === 'object') return Object.entries(value).flatMap(([key, one]) => textsOf(one, `${key}=`));
    return [`${prefix}${value as string}`.replaceAll('$$', '$')];
  };
  const setting = path.reduce<unknown>((parent, key) => (parent as Record<string, unknown> | undefined)?.[key], file);
  return path.length === 0 ? [] : textsOf(setting, `${path.at(-1)}=`);
}

/** Whether a text has something where the use has its variables. */
function matcherOf({ text }: VariableUse): (other: string) => boolean {
  const [before, after] = [text.slice(0, text.indexOf('$')), text.replace(/^.*(\}|\$\w+)/s, '')];
  return (other) => other.length > before.length + after.length && other.startsWith(before) && other.endsWith(after);
}

/** The names that have a value among the `replaced` lines of an environment, and are not among the `present` ones. */
function droppedNames(replaced: readonly string[], present: ReadonlySet<string>): readonly string[] {
  const kept = new Set([...present].map((line) => line.split('=', 1)[0]));
  return replaced.flatMap((line) => /^([^=]+)=./s.exec(line)?.[1] ?? []).filter((name) => !kept.has(name));
}
