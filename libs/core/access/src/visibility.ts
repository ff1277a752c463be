import type { AnyObject, LocalVolumes, Network, Node, VolumePin } from '@skep/contracts';
import { STACK_LABEL } from '@skep/objects';
import type { StoreView } from '@skep/store';
import { cached } from './cached.ts';
import { hasRole, isInScope, type Principal, stackOf } from './principal.ts';
import { redactTexts } from './redacted-values.ts';
import {
  clusterRedactor,
  redactClusterSettings,
  redactPin,
  redactService,
  redactTask,
  redactVolume,
  volumeRedactor,
} from './redaction.ts';
import { hideOtherNames } from './stack-names.ts';
import { volumeNameDenial } from './volume-ownership.ts';

const NETWORK_USES = new WeakMap<object, ReadonlySet<string>>();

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
  return visibleTexts(view, principal, service ? redactTexts(answer, redactService(service).redact) : answer);
}

/** An answer about the moves and backups of a node's volume. */
export function visibleVolumeTexts<T>(view: StoreView, principal: Principal, name: string, answer: T): T {
  const redacted = hasRole(principal, 'operator') ? answer : redactTexts(answer, volumeRedactor(view, name));
  return visibleTexts(view, principal, redacted);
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
  if (any.kind === 'network') return seesNetwork(view, principal, any.object) ? any : undefined;
  if (any.kind === 'cluster') return { kind: 'cluster', object: redactClusterSettings(any.object) };
  const stack = stackOf(view, any);
  const isOwn = isInScope(principal, stack);
  if (isOwn && hasRole(principal, 'operator')) return any;
  if (!isOwn && (stack !== undefined || any.kind === 'service' || any.kind === 'task')) return undefined;
  switch (any.kind) {
    case 'service':
      return { kind: 'service', object: redactService(any.object).service };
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

/** Another stack's network is visible only if an admin has attached one of the caller's services to it. */
function seesNetwork(view: StoreView, principal: Principal, { id, spec }: Network): boolean {
  const stack = spec.annotations.labels[STACK_LABEL];
  if (stack === undefined || isInScope(principal, stack)) return true;
  const services = view.list('service');
  const uses = cached(NETWORK_USES, services, () => {
    const keys = services.flatMap(({ spec: { annotations, task } }) =>
      task.networks.map(({ target }) => `${target} ${annotations.labels[STACK_LABEL] ?? ''}`),
    );
    return new Set(keys);
  });
  return principal.stacks.some((own) => uses.has(`${id} ${own}`));
}

/** A node lists the volumes, containers and published ports of every stack. */
function visibleNode(view: StoreView, principal: Principal, node: Node): Node {
  if (principal.stacks.length === 0) return node;
  const own = ({ names }: LocalVolumes): LocalVolumes => ({
    names: names.filter((name) => volumeNameDenial(view, principal, name) === undefined),
  });
  const isOwnService = ({ serviceId }: { readonly serviceId: string }): boolean =>
    isInScope(principal, view.get('service', serviceId)?.spec.annotations.labels[STACK_LABEL]);
  const containerAttachments = node.containerAttachments.filter((one) =>
    seesContainerId(view, principal, one.containerId),
  );
  if (node.description === undefined) return { ...node, containerAttachments };
  const { volumes, bindingVolumes, configuredVolumes, publishFindings } = node.description;
  const description = {
    ...node.description,
    ...(volumes && { volumes: own(volumes) }),
    ...(bindingVolumes && { bindingVolumes: own(bindingVolumes) }),
    ...(configuredVolumes && { configuredVolumes: own(configuredVolumes) }),
    ...(publishFindings && { publishFindings: { findings: publishFindings.findings.filter(isOwnService) } }),
  };
  return { ...node, description, containerAttachments };
}
