import type { KnownVolume, Mount, Task, VolumeOptions } from '@skep/contracts';
import {
  hasDriverSettings,
  isLocalVolume,
  localVolumesOf,
  NEW_VOLUME_LABEL,
  volumeRemedyWhenVanished,
} from '@skep/objects';
import { type Clock, type ContainerCreation, type ContainerEngine, EngineError } from '@skep/ports';

/** How often a waiting step checks its condition, which is in this process's memory. */
const WAIT_POLL_MS = 50;

export interface StoppingTask {
  readonly task: Task;
  /** False once the managers have forgotten it. */
  readonly isAssigned: boolean;
}

export interface LocalVolumeDependencies {
  readonly engine: Pick<ContainerEngine, 'inspectVolume'>;
  readonly clock: Clock;
  /** Undefined until a manager has said what it knows. */
  readonly knownVolumes: () => readonly KnownVolume[] | undefined;
  /** The volumes that this process found missing, until a task starts with them. */
  readonly newVolumes: Set<string>;
  /** Tasks that should have stopped, and whose containers may still run. Undefined while that is not known. */
  readonly stoppingTasks: () => readonly StoppingTask[] | undefined;
}

/**
 * Checks the named volumes of a container that is about to be created, because the engine would silently create a
 * missing one, empty and without options. Returns the creation with the options that the cluster has for them, and
 * with a label if one is new.
 */
export async function withKnownVolumes(
  dependencies: LocalVolumeDependencies,
  creation: ContainerCreation,
  signal: AbortSignal,
): Promise<ContainerCreation> {
  if (!creation.spec.mounts.some(isLocalVolume)) return creation;
  await until(dependencies.clock, () => dependencies.knownVolumes() !== undefined, signal);
  const volumes = dependencies.knownVolumes() ?? [];
  const mounts: Mount[] = [];
  for (const given of creation.spec.mounts) {
    const isNamed = given.type === 'volume' && isLocalVolume(given);
    const known = volumes.find(({ name }) => isNamed && name === given.source);
    const existing = isNamed ? await dependencies.engine.inspectVolume(given.source, signal) : undefined;
    const mount = known === undefined ? given : checkedMount(given, known, existing);
    // With driver settings, a new volume may lead to old data.
    if (isNamed && !existing && !hasDriverSettings(mount.volume)) dependencies.newVolumes.add(mount.source);
    mounts.push(mount);
  }
  const name = mounts.find(({ source, readOnly }) => !readOnly && dependencies.newVolumes.has(source))?.source;
  const labels = { ...creation.labels, ...(name !== undefined && { [NEW_VOLUME_LABEL]: name }) };
  return { ...creation, labels, spec: { ...creation.spec, mounts } };
}

function checkedMount(mount: Mount, known: KnownVolume, existing: VolumeOptions | undefined): Mount {
  const { name, mustExist, definition } = known;
  if (mustExist && existing === undefined) {
    const problem = `volume "${name}" has vanished from this node. ${volumeRemedyWhenVanished(name)}`;
    throw new EngineError('not-found', problem, 'terminal');
  }
  if (definition === undefined || hasDriverSettings(mount.volume)) return mount;
  if (existing !== undefined && !hasDriverSettings(existing) && hasDriverSettings(definition)) {
    const problem =
      `volume "${name}" was created with driver options, but this node has a plain volume of that name. ` +
      `Remove that copy ("swarmctl volume rm --node NODE ${name}").`;
    throw new EngineError('conflict', problem, 'terminal');
  }
  const { driver, driverOptions } = definition;
  const labels = { ...definition.labels, ...mount.volume?.labels };
  return { ...mount, volume: { ...definition, ...mount.volume, driver, driverOptions, labels } };
}

/**
 * Waits until no predecessor can write to the task's volumes. The managers order the two, except where they have given
 * up on the predecessor, because its node was down or its service was removed.
 */
export async function awaitEarlierWriters(
  dependencies: LocalVolumeDependencies,
  task: Task,
  signal: AbortSignal,
  hasKeptVolumes = false,
): Promise<void> {
  const names = writtenVolumes(task);
  if (names.length === 0 && !hasKeptVolumes) return;
  const isEarlierWriter = ({ task: other, isAssigned }: StoppingTask): boolean => {
    const isOfSlot = other.serviceName === task.serviceName && other.slot === task.slot;
    const writesThere = writtenVolumes(other).some((name) => names.includes(name));
    return isOfSlot ? writesThere || hasKeptVolumes : writesThere && !isAssigned;
  };
  await until(dependencies.clock, () => dependencies.stoppingTasks()?.some(isEarlierWriter) === false, signal);
}

export function writtenVolumes(task: Task): readonly string[] {
  return localVolumesOf(task).flatMap(({ name, mount }) => (mount.readOnly ? [] : [name]));
}

export async function until(clock: Clock, isDone: () => boolean, signal: AbortSignal): Promise<void> {
  while (!isDone()) {
    await clock.sleep(WAIT_POLL_MS, signal);
    signal.throwIfAborted();
  }
}
