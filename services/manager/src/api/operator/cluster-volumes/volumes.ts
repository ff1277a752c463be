import { isUtf8 } from 'node:buffer';
import { nameSome } from '@skep/base';
import type { ControlMethods, UpdateVolumeRequest, Volume, VolumeSpec } from '@skep/contracts';
import { deepEqual, EMPTY_META, isTerminal, validateVolumeSpec } from '@skep/objects';
import { RpcError, type RpcHandlers } from '@skep/ports';
import { type Precondition, removalOf, type StoreView, updateOf } from '@skep/store';
import type { ControlDependencies } from '../base/control-dependencies.ts';
import { refuseProblems, versionMismatch } from '../base/errors.ts';
import { resolveSecret, resolveVolume } from '../../../state/references.ts';
import { objectIn, type StoreAccess, type WritePlan } from '../base/store-access.ts';

/** Limits the total size of a volume's secrets, because nodes receive them with each volume. */
const SECRETS_BYTES_MAX = 16 * 1024;

/** The most users that an error names. */
const USERS_NAMED_MAX = 5;

type VolumeMethod = 'createVolume' | 'getVolume' | 'listVolumes' | 'updateVolume' | 'removeVolume';

/** Cluster volumes. What plugins do about them is up to the VolumeController. */
export function volumeHandlers(
  access: StoreAccess,
  { random }: ControlDependencies,
): RpcHandlers<Pick<ControlMethods, VolumeMethod>> {
  return {
    createVolume: ({ spec }, context) => {
      const id = random.objectId();
      return access.write(context, (view) => planCreate(view, spec, id));
    },

    getVolume: async (request, context) => {
      const view = await access.read(context, request);
      const volume = resolveVolume(view, request.reference);
      return { volume, users: usersOf(view, volume), ...access.mark(request) };
    },

    listVolumes: async (request, context) => {
      const page = await access.readPage(context, request);
      const { items, nextPageToken } = page.cut(page.view.list('volume'));
      return { volumes: items, nextPageToken, ...access.mark(request) };
    },

    updateVolume: (request, context) => access.write(context, (view) => planUpdate(view, request)),

    removeVolume: ({ reference, force }, context) =>
      access.write(context, (view) => planRemoval(resolveVolume(view, reference), view, force)),
  };
}

function planCreate(view: StoreView, spec: VolumeSpec, id: string): WritePlan<{ volume: Volume }> {
  const object = newVolume(view, spec, id);
  // The volume's secrets must not be removed while it is being written.
  const preconditions = [...new Set(Object.values(object.spec.secrets?.items ?? {}))].map((secretId): Precondition => {
    return { kind: 'secret', id: secretId, versionIndex: view.get('secret', secretId)?.meta.versionIndex ?? 0 };
  });
  return {
    kind: 'change',
    change: { preconditions, actions: [{ action: 'create', kind: 'volume', object }] },
    result: (commit) => ({ volume: objectIn(commit, 'volume', id) }),
  };
}

/** A new volume that its plugin has not created yet. Throws RpcError if it cannot be created. */
export function newVolume(view: StoreView, spec: VolumeSpec, id: string): Volume {
  refuseProblems(validateVolumeSpec(spec));
  const { name } = spec.annotations;
  const holder = view.byName('volume', name);
  if (holder !== undefined) {
    throw new RpcError(
      'already-exists',
      `The name "${name}" is already used by volume ${holder.id}. Choose another name.`,
    );
  }
  return {
    id,
    meta: EMPTY_META,
    spec: withKnownSecrets(view, spec),
    attachments: [],
    creating: false,
    removing: false,
    problem: '',
  };
}

/** The spec with its secrets referenced by ID. Throws RpcError if they are binary or too large for a plugin. */
function withKnownSecrets(view: StoreView, spec: VolumeSpec): VolumeSpec {
  const { secrets, ...rest } = spec;
  const found = Object.entries(secrets?.items ?? {}).map(([key, reference]) => {
    const secret = resolveSecret(view, reference);
    const data = Buffer.from(secret.spec.data, 'base64');
    if (!isUtf8(data)) {
      throw new RpcError(
        'invalid-argument',
        `secrets.${key}: the secret "${reference}" is binary. Use a secret that contains text.`,
      );
    }
    return { key, id: secret.id, bytes: data.length };
  });
  const bytes = found.reduce((sum, one) => sum + one.bytes, 0);
  if (bytes > SECRETS_BYTES_MAX) {
    throw new RpcError(
      'invalid-argument',
      `secrets: ${bytes} bytes in total exceed the limit of ${SECRETS_BYTES_MAX}. Use fewer or smaller secrets.`,
    );
  }
  if (found.length === 0) return rest;
  return { ...rest, secrets: { items: Object.fromEntries(found.map(({ key, id }) => [key, id])) } };
}

export function planUpdate(view: StoreView, request: UpdateVolumeRequest): WritePlan<{ volume: Volume }> {
  const { volumeId: id, versionIndex } = request;
  const before = view.get('volume', id);
  if (before === undefined) throw new RpcError('not-found', `There is no volume with the ID "${id}".`);
  const found = before.meta.versionIndex;
  if (found !== versionIndex) throw versionMismatch({ objectKind: 'volume', id, wanted: versionIndex, found });
  refuseProblems(validateVolumeSpec(request.spec));
  const spec = withKnownSecrets(view, request.spec);
  const { availability, annotations } = spec;
  const allowed = {
    ...before.spec,
    availability,
    annotations: { ...before.spec.annotations, labels: annotations.labels },
  };
  if (!deepEqual(allowed, spec)) {
    const fields = (Object.keys(spec) as (keyof VolumeSpec)[]).filter(
      (field) => !deepEqual(allowed[field], spec[field]),
    );
    throw new RpcError(
      'failed-precondition',
      `These fields of volume "${before.spec.annotations.name}" cannot be changed: ${fields.join(', ')}. ` +
        'Only labels and availability can. Create a new volume instead.',
    );
  }
  if (deepEqual(spec, before.spec)) return { kind: 'unchanged', result: { volume: before } };
  return {
    kind: 'change',
    change: updateOf('volume', { ...before, spec }),
    result: (commit) => ({ volume: objectIn(commit, 'volume', id) }),
  };
}

function planRemoval(volume: Volume, view: StoreView, force: boolean): WritePlan<{ volumeId: string }> {
  const { id, removing, spec } = volume;
  const result = { volumeId: id };
  if (force) return { kind: 'change', change: removalOf('volume', volume), result: () => result };
  const users = usersOf(view, volume);
  if (users.length > 0) {
    throw new RpcError(
      'failed-precondition',
      `Volume "${spec.annotations.name}" is in use by ${nameSome(users, USERS_NAMED_MAX)}. ` +
        'Remove them, or their mounts of it, first.',
    );
  }
  if (removing) return { kind: 'unchanged', result };
  return { kind: 'change', change: updateOf('volume', { ...volume, removing: true }), result: () => result };
}

/** The services that mount the volume by name, and the unfinished tasks of other services that have it. */
function usersOf(view: StoreView, { id, spec }: Volume): string[] {
  const name = spec.annotations.name.toLowerCase();
  const services = view.list('service').filter(({ spec: { task } }) => {
    return task.container.mounts.some(({ type, source }) => type === 'cluster' && source.toLowerCase() === name);
  });
  const named = new Set(services.map((service) => service.id));
  const tasks = view.tasksWithVolumes().filter((task) => {
    const hasIt = task.volumes?.items.some(({ volumeId }) => volumeId === id) === true;
    return hasIt && !isTerminal(task.status.state) && !named.has(task.serviceId);
  });
  return [
    ...services.map((service) => `service ${service.spec.annotations.name}`),
    ...tasks.map((task) => `task ${task.id} of service ${task.serviceName}`),
  ];
}
