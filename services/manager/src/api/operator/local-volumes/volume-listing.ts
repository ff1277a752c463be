import {
  hasRole,
  isInScope,
  isUsedInScope,
  type Principal,
  redactOptions,
  stackOf,
  volumeNameDenial,
} from '@skep/access';
import { compareText } from '@skep/base';
import type { LocalVolume, LocalVolumeCopy, LocalVolumeState, StandaloneContainer, VolumePin } from '@skep/contracts';
import type { VolumeJson } from '@skep/docker-api';
import {
  ADOPTION,
  formerCopiesOf,
  isAnonymousName,
  isOnNodeDisk,
  isNewerThanBackup,
  lastBackupOf,
  PROJECT_PATH_LABEL,
  replacedCopyOf,
  STACK_LABEL,
  stackPolicyOf,
  verifyScheduleOf,
  VOLUME_COPY_OF_LABEL,
  volumeRemedy,
  volumeRemedyWhenVanished,
} from '@skep/objects';
import { divergedNodesOf, findNewerCopy, lostCopyOffer, placeOfPin, servicesMounting, siteOf } from '@skep/scheduling';
import type { StoreView } from '@skep/store';
import { policyOf } from '../../../volumes/backups/policies/volume-policies.ts';
import { operationOfTemporary } from '../../../volumes/local-volumes/operations/staging.ts';
import { volumeKeyOf } from '../../../volumes/local-volumes/volume-keys.ts';

/** A node's report has no labels, so what a move or a restore leaves on a silent node is known by its name alone. */
const SET_ASIDE_NAME = /^(.+)\.(?:before|reverted)-\w{8}$/;
const OPERATION_STATES = { move: 'moving', backup: 'backing-up', restore: 'restoring' } as const;

export interface ListedVolume extends VolumeJson {
  readonly CreatedAt?: string;
}

/** What the engines that answered have, by node ID. */
export type EngineVolumes = ReadonlyMap<string, readonly ListedVolume[]>;

interface Copy {
  readonly nodeId: string;
  readonly hostname: string;
  readonly name: string;
  /** Undefined if the node did not answer. */
  readonly listed?: ListedVolume;
}

interface Found {
  readonly name: string;
  readonly pin: VolumePin | undefined;
  readonly copies: readonly Copy[];
  readonly containers: readonly StandaloneContainer[];
}

/** The local volumes that the caller may see, ordered by name, without sizes. A deploy asks for those it mounts. */
export function computeLocalVolumes(
  view: StoreView,
  engines: EngineVolumes,
  caller: Principal,
  wanted: ReadonlySet<string> = new Set(),
): readonly LocalVolume[] {
  // A copy that was set aside becomes a volume of its own when it is pinned.
  const copies = Map.groupBy(copiesIn(view, engines), ({ name, listed, nodeId }) =>
    view.get('pin', name)?.nodeId === nodeId ? name : originOf(name, listed),
  );
  const mounts = view.list('container').flatMap((one) => one.spec.volumes.map((name) => ({ name, one })));
  const containers = Map.groupBy(mounts, ({ name }) => name);
  const named = [...copies.keys()].filter(
    (name) => (wanted.has(name) || !isAnonymousName(name)) && operationOfTemporary(name) === undefined,
  );
  const isShared = ({ name }: Found): boolean => wanted.has(name) && isUsedInScope(view, caller, 'local-volume', name);
  return [...new Set([...view.list('pin').map(({ id }) => id), ...named])]
    .sort(compareText)
    .map((name) => ({
      name,
      pin: view.get('pin', name),
      copies: copies.get(name) ?? [],
      containers: containers.get(name)?.map(({ one }) => one) ?? [],
    }))
    .filter((found) => isOwn(view, caller, found) || isShared(found))
    .map((found) => toLocalVolume(view, engines, caller, found));
}

/** The volume whose data an engine's volume holds. */
export function originOf(name: string, listed: VolumeJson | undefined): string {
  return (listed === undefined ? SET_ASIDE_NAME.exec(name)?.[1] : listed.Labels?.[VOLUME_COPY_OF_LABEL]) || name;
}

function copiesIn(view: StoreView, engines: EngineVolumes): readonly Copy[] {
  return view.list('node').flatMap(({ id: nodeId, description }): readonly Copy[] => {
    const place = { nodeId, hostname: description?.hostname || nodeId };
    const answered = engines.get(nodeId)?.map((listed) => ({ ...place, name: listed.Name, listed }));
    return answered ?? description?.volumes?.names.map((name) => ({ ...place, name })) ?? [];
  });
}

function isOwn(view: StoreView, caller: Principal, { name, copies }: Found): boolean {
  const described = copies.flatMap(({ listed }) => listed ?? []);
  return volumeNameDenial(view, caller, name, described) === undefined;
}

function toLocalVolume(view: StoreView, engines: EngineVolumes, caller: Principal, found: Found): LocalVolume {
  const { name, pin: stored } = found;
  const { pin, hasOneCopy } = bindingOf(view, found);
  const isStale = (copy: Copy): boolean => copy.name !== name || (hasOneCopy && copy.nodeId !== pin?.nodeId);
  // A machine that has joined again answers as a new node, and its former node's last report names the same copies.
  const isEcho = ({ listed, hostname, name }: Copy): boolean =>
    listed === undefined && found.copies.some((one) => one.listed && one.hostname === hostname && one.name === name);
  const copies = found.copies
    .filter((copy) => !(isStale(copy) && isEcho(copy)))
    .toSorted(
      (a, b) =>
        Number(isStale(a)) - Number(isStale(b)) ||
        Number(b.nodeId === pin?.nodeId) - Number(a.nodeId === pin?.nodeId) ||
        compareText(a.hostname, b.hostname) ||
        compareText(a.name, b.name),
    );
  const listed = copies.find(
    (copy) => copy.name === name && copy.listed && (!pin || copy.nodeId === pin.nodeId),
  )?.listed;
  const options = (listed === undefined ? stored?.definition?.driverOptions : listed.Options) ?? {};
  const labels = (listed === undefined ? stored?.definition?.labels : listed.Labels) ?? {};
  const state =
    pin === undefined ? 'unpinned' : stateOf(view, pin, engines.has(pin.nodeId) ? listed !== undefined : undefined);
  const services = servicesMounting(view, name)
    .filter(({ service }) => isInScope(caller, stackOf(view, { kind: 'service', object: service })))
    .map(({ service }) => service.spec.annotations.name);
  const policy = policyOf(view, name)?.policy;
  const backupSchedule = policy?.schedule ?? (pin && stackPolicyOf(policy)?.schedule);
  const verifySchedule = pin ? verifyScheduleOf(policy) : policy?.verification?.schedule;
  const { atMs, takenAtMs, nodeAtMs, verified } = lastBackupOf(view.cluster(), stored);
  const backedUpAtMs = nodeAtMs === undefined ? (takenAtMs ?? atMs) : atMs;
  const stack = stored?.stack ?? labels[STACK_LABEL] ?? '';
  // Only the engine knows the path of a volume without a pin, once its services are gone.
  const path = stored === undefined ? labels[PROJECT_PATH_LABEL] : undefined;
  return {
    name,
    ...(stack !== '' && { key: path ?? volumeKeyOf(view, stack, name) }),
    state,
    nodeId: pin?.nodeId ?? '',
    hostname: pin?.nodeId ? placeOfPin(view, pin) : '',
    stack,
    driver: listed?.Driver ?? stored?.definition?.driver ?? '',
    driverOptions: hasRole(caller, 'operator') && isOwn(view, caller, found) ? options : redactOptions(options),
    labels,
    copies: copies.map((copy) => ({
      ...toCopy(copy, isStale(copy)),
      ...(isStale(copy) && ageOf(view, stored, copy, state)),
    })),
    services: [...new Set(services)].sort(compareText),
    containers: found.containers
      .filter((object) => isInScope(caller, stackOf(view, { kind: 'container', object })))
      .map((container) => container.name || container.id),
    ...(backedUpAtMs === undefined ? {} : { backedUpAtMs }),
    ...(nodeAtMs === undefined ? {} : { backedUpAtNodeMs: takenAtMs ?? nodeAtMs }),
    remedy: isLost(state) ? `${lostCopyOffer(view, stored)}${remedyFor(name, state, stored)}` : '',
    ...(backupSchedule && { backupSchedule }),
    ...(verifySchedule && { verifySchedule }),
    ...(verified && { verified }),
    ...(stored?.backup?.verification?.error !== undefined && { verificationFailed: true }),
    ...(stored?.operation?.verifies === true && { verifying: true }),
    ...(stored?.doubt && { doubt: stored.doubt.conflict || 'The nodes have yet to report their copies.' }),
  };
}

/**
 * The pin, unless it binds nothing: it may only keep the options of a network volume, or be ignored by all users.
 * Copies on other nodes are stale only if no service may use them.
 */
function bindingOf(
  view: StoreView,
  { name, pin, containers }: Found,
): { readonly pin: VolumePin | undefined; readonly hasOneCopy: boolean } {
  if (pin === undefined) return { pin, hasOneCopy: false };
  const sites = servicesMounting(view, name).map(({ service, mount }) => siteOf(view, service.spec, { name, mount }));
  const freeCount = sites.filter(({ kind }) => kind === 'free' || kind === 'except').length;
  const isIgnored =
    sites.length === 0 ? !isOnNodeDisk(pin.definition) : freeCount === sites.length && containers.length === 0;
  if (isIgnored && pin.operation === undefined) return { pin: undefined, hasOneCopy: false };
  return { pin, hasOneCopy: freeCount === 0 };
}

/** `exists` is undefined if the engine of the pin's node did not answer. */
function stateOf(view: StoreView, pin: VolumePin, exists: boolean | undefined): LocalVolumeState {
  if (pin.operation !== undefined && pin.operation.verifies !== true) return OPERATION_STATES[pin.operation.kind];
  if (pin.nodeId === '') return 'released';
  const node = view.get('node', pin.nodeId);
  if (node === undefined) return 'node-removed';
  if (node.status.state === 'down') return 'node-down';
  const isMissing = exists === undefined ? pin.missing === true : !exists && pin.created === true;
  return isMissing ? 'missing' : 'pinned';
}

/**
 * When a stale copy was last current, and whether it may have newer data. A copy that a user replaced counts as newer
 * until the data that took its place has a backup.
 */
function ageOf(
  view: StoreView,
  pin: VolumePin | undefined,
  { nodeId, name }: Copy,
  state: LocalVolumeState,
): Pick<LocalVolumeCopy, 'currentUntilMs' | 'newer' | 'replacedByRestore'> {
  const record = formerCopiesOf(pin).find((one) => one.nodeId === nodeId && one.name === name);
  if (record === undefined) {
    const hasDiverged = pin && divergedNodesOf(view, pin).some(({ id }) => id === nodeId);
    return pin?.doubt || hasDiverged ? { newer: true } : {};
  }
  const { retiredAtMs = 0, replacedBy } = record;
  const replacedByRestore = record === replacedCopyOf(pin);
  const isLatest = replacedBy === ADOPTION || replacedByRestore;
  const newer =
    (isLatest && isNewerThanBackup(pin, record, lastBackupOf(view.cluster(), pin))) ||
    (isLost(state) && record === findNewerCopy(view, pin));
  return {
    ...(record.generation > 0 && { currentUntilMs: retiredAtMs }),
    ...(newer && { newer }),
    ...(replacedByRestore && { replacedByRestore }),
  };
}

function isLost(state: LocalVolumeState): boolean {
  return state === 'node-down' || state === 'node-removed' || state === 'missing';
}

function remedyFor(name: string, state: LocalVolumeState, pin: VolumePin | undefined): string {
  if (state === 'node-down') return volumeRemedy(name, 'unreachable', pin?.definition);
  if (state === 'node-removed') return volumeRemedy(name, 'removed', pin?.definition);
  return volumeRemedyWhenVanished(name);
}

function toCopy({ name, nodeId, hostname, listed }: Copy, stale: boolean): LocalVolumeCopy {
  const createdAtMs = Date.parse(listed?.CreatedAt ?? '');
  return { name, nodeId, hostname, stale, confirmed: listed !== undefined, ...(createdAtMs > 0 && { createdAtMs }) };
}
