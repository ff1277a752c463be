// What a revision records. It is stored compressed, because the specs of a stack are much alike.
import { hash } from 'node:crypto';
import { gunzipSync, gzipSync } from 'node:zlib';
import { compareText } from '@skep/base';
import type { RegistryCredentials, Service, ServiceSpec, StackRevision } from '@skep/contracts';
import { deepEqual, isOneOff, serviceFilesOf, sharingBetween, stackOfSpec } from '@skep/objects';
import { isSameVersion } from '@skep/orchestration';
import type { StoreView } from '@skep/store';

/** The most JSON that can be compressed in one step of the event loop. */
const JSON_LENGTH_MAX = 8 * 1024 * 1024;
/** The limit on a revision's stored content, so that two revisions fit in one transaction. */
const STORED_LENGTH_MAX = 600 * 1024;
const DIGEST_LENGTH = 16;
/** How many contents stay unpacked, and the most bytes of JSON in each. */
const UNPACKED_COUNT_MAX = 8;
const UNPACKED_BYTES_MAX = 256 * 1024;

export interface RecordedService {
  readonly spec: ServiceSpec;
  readonly registryCredentials?: RegistryCredentials;
  /** Its sharing decisions that were in force, by the other service's name. */
  readonly sharesWith?: readonly { readonly name: string; readonly allowed: boolean }[];
}

export interface RevisionContent {
  readonly services: readonly RecordedService[];
  /** The resolved Compose file as JSON. Empty if the services did not come from one. */
  readonly file: string;
}

export type Recording = Pick<StackRevision, 'content' | 'images' | 'fileIds'>;

export const NOTHING_RECORDED: Recording = { content: '', images: [], fileIds: [] };

export function servicesOfStack(view: StoreView, stack: string): readonly Service[] {
  return view.list('service').filter((service) => stackOfSpec(service.spec) === stack && !isOneOff(service));
}

/** The services that make up the stack's present version. */
export function stayingServices(view: StoreView, stack: string): readonly Service[] {
  return servicesOfStack(view, stack).filter(({ retiring }) => retiring !== true);
}

/** Records the stack's services as they are now. A stack that is too large loses its file first, and then all. */
export function recordStack(view: StoreView, stack: string, file: string): Recording {
  const services = stayingServices(view, stack);
  const parts: string[] = [];
  let length = 0;
  for (const service of services) {
    const { spec, registryCredentials } = service;
    const part = JSON.stringify({ spec, registryCredentials, sharesWith: decisionsOf(view, service) });
    parts.push(part);
    length += part.length;
    if (length > JSON_LENGTH_MAX) return NOTHING_RECORDED;
  }
  const containers = services.map(({ spec }) => spec.task.container);
  const lists = {
    images: distinct(containers.flatMap(({ image, imageId }) => (imageId === undefined ? [image] : [image, imageId]))),
    fileIds: distinct(services.flatMap(({ spec }) => serviceFilesOf(spec).map(({ id }) => id))),
  };
  for (const kept of new Set([file, ''])) {
    const json = `{"services":[${parts.join(',')}],"file":${JSON.stringify(kept)}}`;
    const recording = { ...lists, content: gzipSync(json, { level: 1 }).toString('base64') };
    if (JSON.stringify(recording).length <= STORED_LENGTH_MAX) return recording;
  }
  return NOTHING_RECORDED;
}

function decisionsOf(view: StoreView, service: Service): RecordedService['sharesWith'] {
  return service.sharing?.items.flatMap((decision) => {
    const other = view.get('service', decision.serviceId);
    const isInForce = other !== undefined && sharingBetween(service, other) === decision;
    return isInForce ? [{ name: other.spec.annotations.name, allowed: decision.allowed }] : [];
  });
}

/** By their stored form, oldest first. Each check of an open release reads the same few revisions many times. */
const unpacked = new Map<string, RevisionContent>();

/** Undefined for a revision that has recorded nothing. */
export function contentOf({ content }: Pick<StackRevision, 'content'>): RevisionContent | undefined {
  if (content === '') return undefined;
  const known = unpacked.get(content);
  if (known !== undefined) return known;
  const json = gunzipSync(Buffer.from(content, 'base64'));
  const parsed = JSON.parse(json.toString()) as RevisionContent;
  if (json.length <= UNPACKED_BYTES_MAX) unpacked.set(content, parsed);
  const [oldest] = unpacked.keys();
  if (oldest !== undefined && unpacked.size > UNPACKED_COUNT_MAX) unpacked.delete(oldest);
  return parsed;
}

/** A hash of the content. It tells apart revisions of one number, as when a stack is removed and deployed again. */
export function revisionDigestOf({ content }: StackRevision): string {
  return hash('sha256', content).slice(0, DIGEST_LENGTH);
}

/** Whether two sets of services differ only by scaling and forced restarts. */
export function areSameServices(a: readonly RecordedService[], b: readonly RecordedService[]): boolean {
  const specs = new Map(b.map(({ spec }) => [spec.annotations.name, spec]));
  return (
    a.length === b.length &&
    a.every(({ spec }) => {
      const other = specs.get(spec.annotations.name);
      return other !== undefined && isSameVersion(withRestartsOf(spec, other), other);
    })
  );
}

export function withRestartsOf(spec: ServiceSpec, { task: { forceUpdate } }: ServiceSpec): ServiceSpec {
  return { ...spec, task: { ...spec.task, forceUpdate } };
}

export function nameOf({ spec }: RecordedService): string {
  return spec.annotations.name;
}

export function byName<T extends RecordedService>(services: readonly T[] = []): Map<string, T> {
  return new Map(services.map((service) => [nameOf(service), service]));
}

/** The names of the services that a revision has added, changed or pruned. Scaling by hand is not its change. */
export function changedNames(revision: StackRevision, previous: StackRevision | undefined): Set<string> {
  const [before, after] = [byName(previous && contentOf(previous)?.services), byName(contentOf(revision)?.services)];
  const isSame = (name: string): boolean => {
    const [from, to] = [before.get(name)?.spec, after.get(name)?.spec];
    if (from === undefined || to === undefined || !isSameVersion(withRestartsOf(from, to), to)) return false;
    const isScaled = to.autoscale !== undefined || revision.scalings?.items.some(({ service }) => service === name);
    return isScaled === true || deepEqual(from.mode, to.mode);
  };
  return new Set([...before.keys(), ...after.keys()].filter((name) => !isSame(name)));
}

function distinct(texts: readonly string[]): readonly string[] {
  return [...new Set(texts)].sort(compareText);
}
