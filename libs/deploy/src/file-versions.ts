import type { FileReference, ServiceSpec } from '@skep/contracts';
import {
  containerFilesOf,
  type FileKind,
  formerVersions,
  isTerminal,
  serviceFilesOf,
  usesSecret,
  VERSION_OF_LABEL,
  withRouteSecrets,
} from '@skep/objects';
import { mapInBatches } from './control/batches.ts';
import { withFreshRead } from './control/conflict.ts';
import { type Control, READ } from './control/control.ts';
import { failedWith } from './control/failed-call.ts';
import { fileMethods, type FileObject } from './control/file-objects.ts';
import { listTasks } from './control/listing.ts';
import type { DesiredFile, DesiredState } from './desired-state.ts';
import { FILE_KINDS, type Inventory } from './inventory.ts';
import { keyOf, type Named, nameOf, stackOf } from './members.ts';

const NAME_LENGTH_MAX = 64;

/** A stored version of a secret or config. */
export interface StoredVersion {
  readonly kind: FileKind;
  readonly file: FileObject;
}

export interface VersionedState {
  /** With the names of the chosen versions. */
  readonly desired: DesiredState;
  /** The stack's other versions. They can be removed once nothing uses them. */
  readonly superseded: readonly StoredVersion[];
}

/** The plain name, if the object is a later version. */
export function versionOf({ spec }: Named): string | undefined {
  return spec.annotations.labels[VERSION_OF_LABEL];
}

type Matches = ReadonlyMap<DesiredFile, FileObject | undefined>;

/** For each secret and config, the stored version that has its content. Without content, that is the running one. */
export async function findMatches(
  control: Control,
  stack: string,
  files: readonly DesiredFile[],
  inventory: Inventory,
): Promise<Matches> {
  const families = { secret: familiesOf(stack, inventory.secret), config: familiesOf(stack, inventory.config) };
  const matches = await mapInBatches(
    files,
    async (file) => {
      const versions = families[file.kind].get(keyOf(file)) ?? [];
      if (file.missingFile === undefined) return findByContent(control, file, versions);
      return runningVersion(stack, versions, inventory);
    },
    ({ spec }) => spec.data.length,
  );
  return new Map(files.map((file, at) => [file, matches[at]]));
}

/** The version that the stack's services use, or else its newest. After a rollback, the two differ. */
function runningVersion(stack: string, versions: readonly FileObject[], inventory: Inventory): FileObject | undefined {
  const services = [...inventory.services.values()].filter((one) => stackOf(one) === stack && !one.retiring);
  const used = new Set(services.flatMap(({ spec }) => serviceFilesOf(spec).map(({ id }) => id)));
  return versions.find(({ id }) => used.has(id)) ?? versions.find((one) => stackOf(one) === stack);
}

/** For each secret and config, chooses its match, or else names a new version. */
export function chooseVersions(
  stack: string,
  desired: DesiredState,
  inventory: Inventory,
  matches: Matches,
): VersionedState {
  const files: DesiredFile[] = [];
  const superseded: StoredVersion[] = [];
  const names = { secret: new Map<string, string>(), config: new Map<string, string>() };
  for (const kind of FILE_KINDS) {
    const defined = desired.files.filter((file) => file.kind === kind);
    const taken = new Set([...inventory[kind], ...defined].map(keyOf));
    const families = familiesOf(stack, inventory[kind]);
    const supersede = (versions: readonly FileObject[]): void => {
      superseded.push(...versions.filter((file) => stackOf(file) === stack).map((file) => ({ kind, file })));
    };
    for (const file of defined) {
      const versions = families.get(keyOf(file)) ?? [];
      families.delete(keyOf(file));
      const match = matches.get(file);
      const isFirst = versions.length === 0 && !inventory[kind].some((stored) => keyOf(stored) === keyOf(file));
      const name = match === undefined ? (isFirst ? nameOf(file) : nextName(file, versions, taken)) : nameOf(match);
      taken.add(name.toLowerCase());
      supersede(versions.filter((version) => version !== match));
      const isPlain = name.toLowerCase() === keyOf(file);
      if (!isPlain) names[kind].set(keyOf(file), name);
      // The kept version of a secret without a file is not written.
      if (file.missingFile === undefined || match === undefined) files.push(isPlain ? file : asVersion(file, name));
    }
    // A secret that the file no longer defines keeps its newest version until the stack is removed.
    for (const versions of families.values()) supersede(versions.slice(1));
  }
  const services = desired.services.map((service) => ({ ...service, spec: withVersions(service.spec, names) }));
  return { desired: { ...desired, files, services }, superseded };
}

/** The versions that no service, retained service version, live task or volume uses. */
export async function findUnused(
  control: Control,
  versions: readonly StoredVersion[],
  { services, volume }: Pick<Inventory, 'services' | 'volume'>,
): Promise<readonly StoredVersion[]> {
  const without = (
    candidates: readonly StoredVersion[],
    files: readonly { id: string }[],
  ): readonly StoredVersion[] => {
    const used = new Set(files.map(({ id }) => id));
    return candidates.filter(({ file }) => !used.has(file.id));
  };
  const retained = [...services.values()].flatMap((service) => [service, ...formerVersions(service)]);
  const candidates = without(
    versions.filter(({ file }) => !volume.some(({ spec }) => usesSecret(spec, file.id))),
    retained.flatMap(({ spec }) => serviceFilesOf(spec)),
  );
  if (candidates.length === 0) return [];
  const live = (await listTasks(control, {})).filter(({ status }) => !isTerminal(status.state));
  return without(
    candidates,
    live.flatMap(({ spec }) => containerFilesOf(spec.container)),
  );
}

/** Versions by their plain name, newest first. An object that belongs to no stack can be a first version. */
function familiesOf(stack: string, stored: readonly FileObject[]): Map<string, FileObject[]> {
  const families = new Map<string, FileObject[]>();
  for (const file of stored.toSorted((a, b) => numberOf(b) - numberOf(a))) {
    if ((stackOf(file) ?? stack) !== stack) continue;
    const key = versionOf(file)?.toLowerCase() ?? keyOf(file);
    families.set(key, [...(families.get(key) ?? []), file]);
  }
  return families;
}

function numberOf(file: FileObject): number {
  return versionOf(file) === undefined ? 1 : Number(/\.v(\d{1,9})$/.exec(nameOf(file))?.[1] ?? 1);
}

/** Versions are numbered, because a hash would let anyone who can list secrets test guesses offline. */
function nextName(file: DesiredFile, versions: readonly FileObject[], taken: ReadonlySet<string>): string {
  for (let number = Math.max(1, ...versions.map(numberOf)) + 1; ; number += 1) {
    const suffix = `.v${number}`;
    const name = nameOf(file).slice(0, NAME_LENGTH_MAX - suffix.length) + suffix;
    if (!taken.has(name.toLowerCase())) return name;
  }
}

async function findByContent(
  control: Control,
  { kind, spec }: DesiredFile,
  versions: readonly FileObject[],
): Promise<FileObject | undefined> {
  for (const version of versions) {
    if (version.spec.templateDriver !== spec.templateDriver) continue;
    const isSame =
      kind === 'secret'
        ? await secretHolds(control, version.id, spec.data)
        : (await fileMethods(control, kind).get(version.id)).file.spec.data === spec.data;
    if (isSame) return version;
  }
  return undefined;
}

/**
 * No response contains a secret. An update with the stored labels writes nothing, and is refused if the data differs.
 * Only callers that may change the secret can therefore compare it.
 */
function secretHolds(control: Control, secretId: string, data: string): Promise<boolean> {
  return withFreshRead(async () => {
    const { meta, spec } = (await control.getSecret({ reference: secretId }, READ)).secret;
    try {
      await control.updateSecret({ secretId, versionIndex: meta.versionIndex, spec: { ...spec, data } }, READ);
      return true;
    } catch (error) {
      if (failedWith(error, 'failed-precondition')) return false;
      throw error;
    }
  });
}

function asVersion(file: DesiredFile, name: string): DesiredFile {
  const labels = { ...file.spec.annotations.labels, [VERSION_OF_LABEL]: nameOf(file) };
  return { ...file, spec: { ...file.spec, annotations: { name, labels } } };
}

function withVersions(given: ServiceSpec, names: Readonly<Record<FileKind, ReadonlyMap<string, string>>>): ServiceSpec {
  const spec = withRouteSecrets(given, ({ source }) => ({
    source: names.secret.get(source.toLowerCase()) ?? source,
    name: '',
  }));
  const { container } = spec.task;
  if (container.files === undefined) return spec;
  const rename = (kind: FileKind, references: readonly FileReference[]): readonly FileReference[] =>
    references.map((reference) => {
      const source = names[kind].get(reference.source.toLowerCase());
      return source === undefined ? reference : { ...reference, source, target: reference.target || reference.source };
    });
  const { secrets, configs } = container.files;
  const files = { secrets: rename('secret', secrets), configs: rename('config', configs) };
  return { ...spec, task: { ...spec.task, container: { ...container, files } } };
}
