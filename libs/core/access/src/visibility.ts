import type { Activity, AnyObject, LocalVolumes, Node, Problem, Service, VolumePin } from '@skep/contracts';
import { serviceFilesOf, STACK_LABEL } from '@skep/objects';
import type { StoreView } from '@skep/store';
import { cached } from './cached.ts';
import { hasRole, isInScope, type Principal, stackOf } from './principal.ts';
import { type Quoting, withoutOutput } from './quoted-output.ts';
import { redactTexts } from './redacted-values.ts';
import {
  clusterRedactor,
  redactClusterSettings,
  redactPin,
  redactService,
  redactTask,
  redactVolume,
  serviceRedactor,
  volumeRedactor,
} from './redaction.ts';
import { hideOtherNames } from './stack-names.ts';
import { volumeNameDenial } from './volume-ownership.ts';

type SharedObject = Extract<AnyObject, { kind: 'network' | 'secret' | 'config' | 'volume' }>;
type UsedKind = SharedObject['kind'] | 'local-volume';

/** Whoever reads a notification is told no more than this. */
const ANY_VIEWER: Principal = { name: '', role: 'viewer', stacks: [] };
const USES = new WeakMap<object, ReadonlySet<string>>();

/**
 * An object as the caller may see it; undefined when it may not see it at all. Nodes are visible to everyone. So are
 * networks outside any stack, and the names of such secrets, configs and volumes, which stack files can refer to.
 */
export function computeVisible(view: StoreView, principal: Principal, any: AnyObject): AnyObject | undefined {
  if (hasRole(principal, 'admin')) return any;
  const visible = visibleFields(view, principal, any);
  return visible && visibleTexts(view, principal, visible);
}

/** An answer whose messages quote neither the cluster's hidden settings nor the names of other stacks' objects. */
export function visibleTexts<T>(view: StoreView, principal: Principal, answer: T): T {
  const redact = clusterRedactor(view.cluster());
  if (hasRole(principal, 'admin') || (redact === undefined && principal.stacks.length === 0)) return answer;
  return redactTexts(answer, (text) => hideOtherNames(view, principal, redact?.(text) ?? text));
}

/** An answer about a service or one of its tasks, whose messages may quote the service's spec. */
export function visibleServiceTexts<T>(view: StoreView, principal: Principal, serviceId: string, answer: T): T {
  const service = hasRole(principal, 'operator') ? undefined : view.get('service', serviceId);
  return visibleTexts(view, principal, service ? redactTexts(answer, serviceRedactor(view, service)) : answer);
}

/** A record about a move or backup of the local volumes with these names. */
export function visibleVolumeTexts<T extends Quoting>(
  view: StoreView,
  principal: Principal,
  names: readonly string[],
  record: T,
): T {
  const redacted = hasRole(principal, 'operator')
    ? record
    : names.reduce((rest, name) => redactTexts(rest, volumeRedactor(view, name)), withoutOutput(record));
  return visibleTexts(view, principal, redacted);
}

/** The problems or activities that the caller may see. Those of nodes and of the cluster are everybody's. */
export function visibleFindings<T extends Problem | Activity>(
  view: StoreView,
  findings: readonly T[],
  principal: Principal = ANY_VIEWER,
): readonly T[] {
  return findings
    .filter(
      ({ subject, stack }) => subject === 'node' || subject === 'cluster' || isInScope(principal, stack || undefined),
    )
    .map((finding) => {
      const { subject, subjectId, reason } = finding;
      if (subject === 'service') return { ...finding, ...visibleServiceTexts(view, principal, subjectId, { reason }) };
      if (subject !== 'volume') return { ...finding, ...visibleTexts(view, principal, { reason }) };
      const { quoted } = finding as Quoting;
      return { ...finding, ...visibleVolumeTexts(view, principal, [subjectId], { reason, ...(quoted && { quoted }) }) };
    });
}

export function visiblePin(view: StoreView, principal: Principal, pin: VolumePin): VolumePin | undefined {
  if (volumeNameDenial(view, principal, pin.id) !== undefined) return undefined;
  return hasRole(principal, 'operator') ? pin : redactPin(view, pin);
}

/** Whether the caller sees the standalone container with this ID on an engine. */
export function seesContainerId(view: StoreView, principal: Principal, containerId: string): boolean {
  if (principal.stacks.length === 0) return true;
  const record = view.list('container').find((one) => one.containerId === containerId);
  return isInScope(principal, record?.spec.labels[STACK_LABEL]);
}

function visibleFields(view: StoreView, principal: Principal, any: AnyObject): AnyObject | undefined {
  if (any.kind === 'node') return { kind: 'node', object: visibleNode(view, principal, any.object) };
  if (any.kind === 'network') return seesShared(view, principal, any) ? any : undefined;
  if (any.kind === 'cluster') return { kind: 'cluster', object: redactClusterSettings(any.object) };
  const isOwn = isInScope(principal, stackOf(view, any));
  if (isOwn && hasRole(principal, 'operator')) return any;
  if (!isOwn && (any.kind === 'service' || any.kind === 'task' || !seesShared(view, principal, any))) return undefined;
  switch (any.kind) {
    case 'service':
      return { kind: 'service', object: redactService(any.object).shown };
    case 'task':
      return { kind: 'task', object: redactTask(any.object) };
    case 'config':
      return { kind: 'config', object: { ...any.object, spec: { ...any.object.spec, data: '' } } };
    case 'volume':
      return { kind: 'volume', object: redactVolume(any.object) };
    case 'secret':
      return any;
  }
}

/** Whether a service in one of the caller's stacks uses an object, which an admin may have given it. */
export function isUsedInScope(view: StoreView, principal: Principal, kind: UsedKind, reference: string): boolean {
  const services = view.list('service');
  const uses = cached(USES, services, () => new Set(services.flatMap(usesOf)));
  return principal.stacks.some((stack) => uses.has(`${stack} ${kind} ${reference}`));
}

function usesOf(service: Service): readonly string[] {
  const { annotations, task } = service.spec;
  return [
    ...task.networks.map(({ target }) => `network ${target}`),
    ...serviceFilesOf(service.spec).map(({ kind, id }) => `${kind} ${id}`),
    ...task.container.mounts.map(({ type, source }) => `${type === 'cluster' ? 'volume' : `local-${type}`} ${source}`),
  ].map((use) => `${annotations.labels[STACK_LABEL] ?? ''} ${use}`);
}

/** Another stack's object is visible only if one of the caller's services uses it, whose deploys must find it. */
function seesShared(view: StoreView, principal: Principal, { kind, object }: SharedObject): boolean {
  const { name, labels } = object.spec.annotations;
  const stack = labels[STACK_LABEL];
  if (stack === undefined || isInScope(principal, stack)) return true;
  // Only a mount can refer to its object by name.
  return (
    isUsedInScope(view, principal, kind, object.id) || (kind === 'volume' && isUsedInScope(view, principal, kind, name))
  );
}

/** The node without the volumes, containers and published ports of stacks that the caller may not see. */
function visibleNode(view: StoreView, principal: Principal, node: Node): Node {
  if (principal.stacks.length === 0) return node;
  const items = node.hostData?.items.filter(({ stack }) => isInScope(principal, stack));
  const records = items && { hostData: { items } };
  const own = ({ names }: LocalVolumes): LocalVolumes => ({
    names: names.filter((name) => volumeNameDenial(view, principal, name) === undefined),
  });
  const isOwnService = ({ serviceId }: { readonly serviceId: string }): boolean =>
    isInScope(principal, view.get('service', serviceId)?.spec.annotations.labels[STACK_LABEL]);
  const containerAttachments = node.containerAttachments.filter((one) =>
    seesContainerId(view, principal, one.containerId),
  );
  const visible = { ...node, ...records, containerAttachments };
  if (node.description === undefined) return visible;
  const { volumes, bindingVolumes, configuredVolumes, writtenVolumes, publishFindings } = node.description;
  const description = {
    ...node.description,
    ...(volumes && { volumes: own(volumes) }),
    ...(bindingVolumes && { bindingVolumes: own(bindingVolumes) }),
    ...(configuredVolumes && { configuredVolumes: own(configuredVolumes) }),
    ...(writtenVolumes && { writtenVolumes: own(writtenVolumes) }),
    ...(publishFindings && { publishFindings: { findings: publishFindings.findings.filter(isOwnService) } }),
  };
  return { ...visible, description };
}
