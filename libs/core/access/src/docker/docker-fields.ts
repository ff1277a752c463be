// Applies the table of spec fields to Docker's JSON: to requests, and to an engine's inspection of a container.
import { type AnyRow, type AnyRule, type DockerRules, isEmpty, open } from '../fields/field-rules.ts';
import { findReservedLabel } from '../fields/setting-checks.ts';
import { CONTAINER_ONLY_FIELDS, ENDPOINT_FIELDS, SERVICE_FIELDS, volumeDriver } from '../fields/spec-fields.ts';

/** The bodies in which an engine accepts settings that amount to root. */
export type EngineBodyKind = 'container' | 'update' | 'exec' | 'volume' | 'connection';

export interface CheckedBody {
  /** To be forwarded in place of the original. It has only known keys, spelled exactly. */
  readonly body: unknown;
  /** The paths of the fields that need an admin, such as `HostConfig.Privileged`. */
  readonly refused: readonly string[];
}

/** The rule of a JSON value, and those of its keys. */
interface Tree extends AnyRule {
  readonly keys: Map<string, Tree>;
}

type Report = (kind: 'root' | 'admin', path: string, phrase: string) => void;

/** The rule of every field of a container, by its path in the request that creates it. */
export const CONTAINER_RULES: DockerRules = { ...dockerRulesOf({ fields: SERVICE_FIELDS }), ...CONTAINER_ONLY_FIELDS };

const CONTAINER = treeOf(CONTAINER_RULES);
const HOST_CONFIG = CONTAINER.keys.get('HostConfig') as Tree;

const BODIES: Readonly<Record<EngineBodyKind, Tree>> = {
  container: CONTAINER,
  update: HOST_CONFIG,
  exec: treeOf({
    ...open('AttachStderr', 'AttachStdin', 'AttachStdout', 'Cmd', 'ConsoleSize', 'Container', 'Detach', 'DetachKeys'),
    ...open('Env', 'Tty', 'User', 'WorkingDir', 'id'),
  }),
  volume: {
    ...treeOf({ ...open('Name', 'Driver', 'DriverOpts'), Labels: { admin: findReservedLabel } }),
    ...volumeDriver('Driver', 'DriverOpts'),
  },
  connection: treeOf(open('Container', ...ENDPOINT_FIELDS.map((name) => `EndpointConfig.${name}`))),
};

/**
 * Limits a request to what an operator may ask of an engine. The engine matches keys without regard to case, and takes
 * host settings from the top level too, so every key without a rule must be empty, and is dropped.
 */
export function checkEngineBody(kind: EngineBodyKind, given: unknown): CheckedBody {
  const refused = new Set<string>();
  const body = check(BODIES[kind], given, '', (_kind, path, phrase) => refused.add(path || phrase));
  return { body, refused: [...refused] };
}

/** What amounts to root in the host settings of an existing container. The engine's own defaults do not. */
export function rootAccessOfHostConfig(hostConfig: unknown): readonly string[] {
  const found: string[] = [];
  check(HOST_CONFIG, hostConfig, '', (kind, _path, phrase) => kind === 'root' && found.push(phrase));
  return found;
}

/** Returns the value without its unknown keys. */
function check(tree: Tree, value: unknown, path: string, report: Report): unknown {
  if (value === null || value === undefined) return value;
  if (tree.keys.size > 0 && (typeof value !== 'object' || (Array.isArray(value) && !tree.keys.has('*')))) {
    report('admin', path, 'a body that is no object');
    return value;
  }
  const kept = tree.keys.size === 0 ? value : checkKeys(tree, value, path, report);
  for (const kind of ['root', 'admin'] as const) {
    const phrase = tree[kind]?.(kept as never);
    if (phrase) report(kind, path, phrase);
  }
  return kept;
}

function checkKeys({ keys }: Tree, value: object, path: string, report: Report): unknown {
  const any = keys.get('*');
  if (any !== undefined && Array.isArray(value)) {
    return value.map((item, index) => check(any, item, `${path}[${index}]`, report));
  }
  const kept = Object.entries(value).flatMap(([name, given]: [string, unknown]) => {
    const [tree, where] = [any ?? keys.get(name), path === '' ? name : `${path}.${name}`];
    if (tree !== undefined) return [[name, check(tree, given, where, report)] as const];
    if (!isEmpty(given)) report('admin', where, where);
    return [];
  });
  return Object.fromEntries(kept);
}

function dockerRulesOf({ docker = {}, fields = {}, ...rule }: AnyRow): DockerRules {
  const own = typeof docker === 'string' ? docker.split(/\s+/).map((path) => [path, rule]) : Object.entries(docker);
  const nested = Object.values(fields).flatMap((row) => Object.entries(dockerRulesOf(row)));
  return Object.fromEntries([...own, ...nested]) as DockerRules;
}

function treeOf(rules: DockerRules): Tree {
  const root: Tree = { keys: new Map() };
  for (const [path, rule] of Object.entries(rules)) {
    let tree = root;
    for (const key of path.split('.')) {
      const next = tree.keys.get(key) ?? { keys: new Map() };
      tree.keys.set(key, next);
      tree = next;
    }
    Object.assign(tree, rule);
  }
  return root;
}
