import type { CreateServiceRequest, Service, SubmittedService } from '@skep/contracts';
import { deployedWithOf } from '@skep/objects';
import { networkMethods, objectWrites, volumeMethods } from './apply-objects.ts';
import { findModeChanges } from './checks.ts';
import { withFreshRead } from './control/conflict.ts';
import { type Control, READ } from './control/control.ts';
import { fileMethods } from './control/file-objects.ts';
import { serviceWarningsOf } from './control/service-warnings.ts';
import type { DesiredState, ImageResolver } from './desired-state.ts';
import { asUpdateOf } from './as-update.ts';
import { FILE_KINDS, type Inventory } from './inventory.ts';
import { keyOf, nameOf, servicesByKey } from './members.ts';
import { DeployError } from './problems.ts';
import type { Action, OnStep, Step } from './steps.ts';
import { sendWrites, type Write } from './writes.ts';

export interface AppliedService {
  readonly service: Service;
  readonly action: Action;
}

interface WarnedService extends AppliedService {
  readonly warnings: readonly string[];
}

type ServiceCalls = Pick<Control, 'createService' | 'getService' | 'updateService'>;
type RequestFields = Pick<CreateServiceRequest, 'checkIndex' | 'deployedWith'>;

export interface ApplyOptions {
  readonly onStep: OnStep;
  readonly resolveImage?: ImageResolver;
  /** Applies only if the store is unchanged since this index. */
  readonly checkIndex?: number | undefined;
}

/** Creates or updates each object, and does not wait for tasks. Throws DeployError if a service's mode would change. */
export async function applyDesiredState(
  control: Control,
  desired: DesiredState,
  { onStep, checkIndex, resolveImage }: ApplyOptions,
): Promise<readonly AppliedService[]> {
  const current = await servicesByKey(control);
  const modeChanges = findModeChanges(desired.services, current);
  if (modeChanges.length > 0) throw new DeployError(modeChanges);
  // Writes of networks, volumes and files take no `checkIndex`, so an empty plan checks it first.
  const resources = resourceWrites(control, desired, undefined, checkIndex === undefined);
  if (checkIndex !== undefined && resources.length > 0) await control.planChanges({ changes: [], checkIndex }, READ);
  await sendWrites(resources, onStep);
  if (resources.length > 0 && desired.services.length === 0) return [];
  const counts: Record<Action, number> = { created: 0, updated: 0, unchanged: 0 };
  const count: OnStep = (step) => {
    if (step.kind === 'service') counts[step.action as Action] += 1;
    onStep(step);
  };
  // The first write advances the index. Later writes rely on the listed versions.
  const isFirst = (): boolean => resources.length === 0 && counts.created + counts.updated === 0;
  const guard = (): RequestFields => (isFirst() && checkIndex !== undefined ? { checkIndex } : {});
  const options = { onStep: count, resolveImage, ...(checkIndex !== undefined && { guard }) };
  return writeServices(control, desired.services, current, options).finally(() => onStep({ kind: 'summary', counts }));
}

interface WriteOptions<S> {
  readonly onStep: OnStep;
  readonly resolveImage?: ((service: S, current: Service | undefined) => Promise<SubmittedService>) | undefined;
  /** The conditions of the next write. With them, a write that meets a newer version of its service is not repeated. */
  readonly guard?: () => RequestFields;
  /** Whether an earlier attempt has written the service. */
  readonly isWritten?: (service: Service) => boolean;
}

/** Makes the services match their specs, in order. `current` has the stored ones by `keyOf`. */
export async function writeServices<S extends SubmittedService>(
  control: ServiceCalls,
  services: readonly S[],
  current: ReadonlyMap<string, Service>,
  { onStep, resolveImage, guard, isWritten }: WriteOptions<S>,
): Promise<readonly AppliedService[]> {
  const applied: AppliedService[] = [];
  const specs = services.map(({ spec }) => spec);
  const send = async (service: S, at: number): Promise<readonly Step[]> => {
    const listed = current.get(keyOf(service));
    const resolved = (await resolveImage?.(service, listed)) ?? service;
    const fields = { ...guard?.(), ...deployedWithOf(service.spec, specs) };
    const { warnings, ...done } =
      listed !== undefined && isWritten?.(listed) === true
        ? { service: listed, action: 'updated' as const, warnings: [] }
        : await applyService(control, resolved, listed, { fields, retries: guard === undefined });
    applied[at] = done;
    return [
      { kind: 'service', name: nameOf(service), action: done.action },
      ...warnings.map((message) => ({ kind: 'warning', message }) as const),
    ];
  };
  await sendWrites(
    services.map((one, at): Write => ({ ...one, kind: 'service', send: () => send(one, at) })),
    onStep,
  );
  return applied;
}

export function resourceWrites(
  control: Control,
  { networks, files, volumes }: DesiredState,
  inventory: Inventory | undefined,
  retries: boolean,
): readonly Write[] {
  return [
    ...objectWrites('network', networks, networkMethods(control), { listed: inventory?.network, retries }),
    ...FILE_KINDS.flatMap((kind) => {
      const specs = files.filter((file) => file.kind === kind).map(({ spec }) => spec);
      return objectWrites(kind, specs, fileMethods(control, kind), { listed: inventory?.[kind], retries });
    }),
    // Volumes may refer to secrets.
    ...objectWrites('volume', volumes, volumeMethods(control), { listed: inventory?.volume, retries }),
  ];
}

async function applyService(
  control: ServiceCalls,
  { spec, registryCredentials }: SubmittedService,
  listed: Service | undefined,
  { fields, retries }: { readonly fields: RequestFields; readonly retries: boolean },
): Promise<WarnedService> {
  const extras = { ...fields, ...(registryCredentials === undefined ? {} : { registryCredentials }) };
  if (listed === undefined) {
    const created = await control.createService({ spec, ...extras }, READ);
    return { service: created.service, action: 'created', warnings: serviceWarningsOf(created) };
  }
  let read: Service | undefined = listed;
  const update = async (): Promise<WarnedService> => {
    const before = read ?? (await control.getService({ reference: listed.id }, READ)).service;
    read = undefined;
    const wanted = asUpdateOf(spec, before.spec);
    const whole = {
      ...wanted,
      annotations: { ...spec.annotations, name: nameOf(before) },
      // A file cannot set the counter of forced updates.
      task: { ...wanted.task, forceUpdate: before.spec.task.forceUpdate },
    };
    const { versionIndex } = before.meta;
    const updated = await control.updateService(
      { serviceId: before.id, versionIndex, spec: whole, retry: 'always', ...extras },
      READ,
    );
    const { service } = updated;
    const action = service.meta.versionIndex === versionIndex ? 'unchanged' : 'updated';
    return { service, action, warnings: serviceWarningsOf(updated) };
  };
  return retries ? withFreshRead(update) : update();
}
