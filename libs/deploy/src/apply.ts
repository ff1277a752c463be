import type { CreateServiceRequest, PlanChangesResponse, Service } from '@skep/contracts';
import { deployedWithOf } from '@skep/objects';
import { networkMethods, objectWrites, volumeMethods } from './apply-objects.ts';
import { findModeChanges } from './checks.ts';
import { withFreshRead } from './control/conflict.ts';
import { type Control, READ } from './control/control.ts';
import { fileMethods } from './control/file-objects.ts';
import { serviceWarningsOf } from './control/service-warnings.ts';
import type { DesiredService, DesiredState, ImageResolver } from './desired-state.ts';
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

type RequestFields = Pick<CreateServiceRequest, 'checkIndex' | 'deployedWith'>;

export interface ApplyOptions {
  readonly onStep: OnStep;
  readonly resolveImage?: ImageResolver;
  /** Applies only if the store is unchanged since this index. */
  readonly checkIndex?: number | undefined;
  /** The cluster's objects, if the caller has just read them. */
  readonly inventory?: Inventory;
  /** A dry run of the desired state. Writes of the objects that it leaves unchanged share a round trip. */
  readonly dryRun?: PlanChangesResponse;
}

/** Creates or updates each object, and does not wait for tasks. Throws DeployError if a service's mode would change. */
export async function applyDesiredState(
  control: Control,
  desired: DesiredState,
  options: ApplyOptions,
): Promise<readonly AppliedService[]> {
  const { onStep, checkIndex, inventory, dryRun } = options;
  const retries = checkIndex === undefined;
  const current = inventory?.services ?? (await servicesByKey(control));
  const modeChanges = findModeChanges(desired.services, current);
  if (modeChanges.length > 0) throw new DeployError(modeChanges);
  // Writes of networks, volumes and files take no `checkIndex`, so an empty plan checks it first.
  const hasResources = desired.networks.length + desired.volumes.length + desired.files.length > 0;
  if (checkIndex !== undefined && hasResources) await control.planChanges({ changes: [], checkIndex }, READ);

  const counts: Record<Action, number> = { created: 0, updated: 0, unchanged: 0 };
  const applied: AppliedService[] = [];
  const specs = desired.services.map(({ spec }) => spec);
  let needsSummary = !hasResources;
  const send = async (service: DesiredService, at: number): Promise<readonly Step[]> => {
    needsSummary = true;
    const listed = current.get(keyOf(service));
    const resolved = (await options.resolveImage?.(service, listed)) ?? service;
    // The first write advances the index. Later writes rely on the listed versions.
    const isFirst = !hasResources && counts.created + counts.updated === 0;
    const guard = checkIndex !== undefined && isFirst ? { checkIndex } : {};
    const fields = { ...guard, ...deployedWithOf(service.spec, specs) };
    const { warnings, ...done } = await applyService(control, resolved, listed, { fields, retries });
    counts[done.action] += 1;
    applied[at] = done;
    return [
      { kind: 'service', name: nameOf(service), action: done.action },
      ...warnings.map((message) => ({ kind: 'warning', message }) as const),
    ];
  };
  const writes = [
    ...resourceWrites(control, desired, inventory, retries),
    ...desired.services.map((one, at): Write => ({ kind: 'service', spec: one.spec, send: () => send(one, at) })),
  ];
  const isUnchanged = (write: Write): boolean =>
    dryRun?.[`${write.kind}s`].some(({ name }) => name.toLowerCase() === keyOf(write)) === false;
  try {
    await sendWrites(writes, isUnchanged, onStep);
  } finally {
    if (needsSummary) onStep({ kind: 'summary', counts });
  }
  return applied;
}

function resourceWrites(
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
  control: Control,
  { spec, registryCredentials }: DesiredService,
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
