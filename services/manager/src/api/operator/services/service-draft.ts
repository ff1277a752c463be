import type { Principal } from '@skep/access';
import type { NetworkAttachmentConfig, PortConfig, Service, ServiceSpec } from '@skep/contracts';
import {
  deepEqual,
  normaliseServiceSpec,
  predefinedNetworkOf,
  resolveAutoscale,
  type ResolvedPort,
  resolvePort,
  routesOf,
  validateServiceSpec,
  canHoldPolicy,
  isDefaultPolicy,
  withDeferredPins,
  withoutPolicies,
  withKeptProjectMounts,
  withRequestedErrorRatio,
  withRequestedIsolation,
  withRequestedPolicies,
  withStoredSpelling,
} from '@skep/objects';
import { RpcError } from '@skep/ports';
import type { StoreView } from '@skep/store';
import { refuseGoneFiles, withKnownFiles } from '../files/container-files.ts';
import { refuseProblems } from '../base/errors.ts';
import { resolveNetwork } from '../../../state/references.ts';
import { protectedBy } from '../files/secret-users.ts';
import { refuseIneffectiveOptions, withTidiedRoutes } from '../routes/extended-options.ts';
import { clashesWithProxy } from '../routes/proxy-settings-plan.ts';
import {
  authoriseRoutes,
  refuseBadSecrets,
  refuseTakenRoutes,
  refuseWildcardsWithoutZone,
  withRequestedRoutes,
} from '../routes/route-draft.ts';
import { dependenciesOf } from './service-dependencies.ts';
import { authorisePromotion, refuseUntrustedImage, withPinnedImage, withRestoredImage } from './service-image.ts';
import { refuseMisfit, withImagePlatforms } from './service-platforms.ts';
import { refuseOversizedService, refuseOversizedTask } from './service-size.ts';
import { refuseLostProjectMount, withInheritedPins } from './bind-sources.ts';

interface Occasion {
  /** Empty for a new service. */
  readonly serviceId: string;
  /** The spec was stored earlier, and keeps the image that it was pinned to. */
  readonly isRestored: boolean;
  readonly nowMs: number;
  /** Who gave the spec. Undefined for the leader's own changes, and for those that keep the routes. */
  readonly principal: Principal | undefined;
}

/**
 * The spec as it is stored: checked, with defaults written out, and with networks, secrets and configs by their ids.
 * Throws RpcError when it can't be.
 *
 * That a published port is free is checked against what the view holds. Two requests at the same moment may both pass;
 * the allocator, which gives ports one by one, has the last word.
 */
export function prepareSpec(
  view: StoreView,
  given: ServiceSpec,
  { serviceId, isRestored, nowMs, principal }: Occasion,
): ServiceSpec {
  const before = view.get('service', serviceId);
  const stored = before?.spec;
  refuseOneOff(given, stored);
  const requested = isRestored ? given : withKeptFields(view, given, stored);
  if (principal !== undefined) authoriseRoutes(view, principal, requested, stored);
  // Resolve secrets and configs first, because a file's target path may default to its name.
  const named = withKnownFiles(
    view,
    stored ? withKeptProjectMounts(requested, stored) : withInheritedPins(view, requested),
  );
  if (!isRestored) refuseLostProjectMount(named, stored);
  refuseOversizedTask(named, stored);
  refuseProblems(newProblemsOf(named, stored));
  const spec = normaliseServiceSpec(withAutoscaledReplicas(view, named, serviceId));
  refuseTakenPorts(view, spec, serviceId);
  refuseTakenRoutes(view, spec, serviceId);
  refuseWildcardsWithoutZone(view, spec, serviceId);
  refuseIneffectiveOptions(view, spec, serviceId);
  refusePrivileged(view, spec);
  refuseProtectedSecrets(view, spec);
  if (!isRestored)
    for (const route of routesOf(spec)) refuseBadSecrets(view, route, stored?.routes?.items ?? [], nowMs);
  const dependsOn = dependenciesOf(view, spec);
  const networks = attachmentsOf(view, spec);
  refuseIpv6Ports(view, spec, networks);
  const resolved = {
    ...spec,
    task: { ...spec.task, networks },
    ...(dependsOn === undefined ? {} : { dependsOn }),
  };
  const prepared = isRestored || stored === undefined ? resolved : withStoredSpelling(resolved, stored);
  const pinned = isRestored
    ? withRestoredImage(prepared)
    : withDeferredPinsAndPolicies(withCheckedImage(view, prepared, before, principal), stored);
  refuseOversizedService(view, pinned, serviceId);
  // The default rollback order alone is no reason to update a service that an earlier release has stored.
  return given.rollback?.order !== undefined || deepEqual(pinned, stored) ? pinned : withUpdateOrder(pinned);
}

/** Throws RpcError if the service may not, or cannot, run the image that its spec names. */
export function withCheckedImage(
  view: StoreView,
  spec: ServiceSpec,
  before: Service | undefined,
  principal: Principal | undefined,
): ServiceSpec {
  const pinned = withImagePlatforms(view, withPinnedImage(view, spec, before), before?.spec);
  if (principal !== undefined) authorisePromotion(view, principal, pinned, before);
  refuseUntrustedImage(view, spec, pinned, before);
  refuseMisfit(view, pinned, before?.spec);
  return pinned;
}

/** As `withDeferredPins`. A default backup policy asks for no pin, so it is deferred with its host path's pin. */
function withDeferredPinsAndPolicies(spec: ServiceSpec, stored: ServiceSpec | undefined): ServiceSpec {
  const policies = spec.backups?.items ?? [];
  if (!policies.some(isDefaultPolicy)) return withDeferredPins(spec, stored);
  const deferred = withDeferredPins(
    { ...spec, backups: { items: policies.filter((one) => !isDefaultPolicy(one)) } },
    stored,
  );
  const items = policies.filter((one) => canHoldPolicy(deferred, one));
  return items.length === 0 ? withoutPolicies(deferred) : { ...deferred, backups: { items } };
}

/** Adds what the service has, and the update leaves out. */
function withKeptFields(view: StoreView, given: ServiceSpec, stored: ServiceSpec | undefined): ServiceSpec {
  const kept = withTidiedRoutes(withRequestedIsolation(withRequestedErrorRatio(given, stored), stored));
  return withRequestedRoutes(view, withRequestedPolicies(kept, stored), stored);
}

/** Only Control.RunOneOff writes such a job. */
export function refuseOneOff(...specs: readonly (ServiceSpec | undefined)[]): void {
  if (specs.every((spec) => spec?.oneOffOf === undefined)) return;
  throw new RpcError(
    'failed-precondition',
    'A one-off run cannot be changed, copied or repeated. Start another with "swarmctl stack run".',
  );
}

/** A site that stays up during its updates is to stay up during their rollbacks. */
function withUpdateOrder(spec: ServiceSpec): ServiceSpec {
  const { update, rollback } = spec;
  if (update?.order !== 'start-first' || rollback === undefined || routesOf(spec).length === 0) return spec;
  return { ...spec, rollback: { ...rollback, order: update.order } };
}

/**
 * The spec's validation problems, except in DNS settings that are stored already. Those must not block other changes:
 * workers cut such a setting at its line break.
 */
function newProblemsOf(spec: ServiceSpec, stored: ServiceSpec | undefined): ReturnType<typeof validateServiceSpec> {
  const isDnsKept = stored !== undefined && deepEqual(spec.task.container.dns, stored.task.container.dns);
  return validateServiceSpec(spec).filter(({ path }) => !(isDnsKept && path.startsWith('task.container.dns.')));
}

/**
 * An autoscaled service keeps its number of replicas when none is given. A new number must lie within the bounds; the
 * present one may lie outside of new ones, and the autoscaler brings it inside.
 */
function withAutoscaledReplicas(view: StoreView, given: ServiceSpec, serviceId: string): ServiceSpec {
  const autoscale = resolveAutoscale(given.autoscale);
  if (autoscale === undefined || given.mode.kind !== 'replicated') return given;
  const { minReplicas: min, maxReplicas: max } = autoscale;
  const before = view.get('service', serviceId)?.spec.mode;
  const present = before?.kind === 'replicated' ? before.replicas : undefined;
  const { replicas } = given.mode;
  if (replicas === undefined) {
    const kept = Math.min(max, Math.max(min, present ?? min));
    return { ...given, mode: { kind: 'replicated', replicas: kept } };
  }
  if (replicas === present || (replicas >= min && replicas <= max)) return given;
  throw new RpcError(
    'invalid-argument',
    `mode.replicas: ${replicas} is outside the service's autoscaling range of ${min} to ${max}. ` +
      'Change the range with --autoscale-min and --autoscale-max, or turn it off with --no-autoscale.',
  );
}

/** Throws RpcError if a former spec cannot be used any more, for example because its port is taken or a secret gone. */
export function checkFormerSpec(view: StoreView, spec: ServiceSpec, serviceId: string): void {
  refuseTakenPorts(view, spec, serviceId);
  refuseTakenRoutes(view, spec, serviceId);
  refuseWildcardsWithoutZone(view, spec, serviceId);
  refuseIneffectiveOptions(view, spec, serviceId);
  refusePrivileged(view, spec);
  refuseGoneFiles(view, spec);
  refuseProtectedSecrets(view, spec);
  refuseOversizedService(view, spec, serviceId);
  if (predefinedNetworkOf(spec.task) !== undefined) return;
  for (const { target } of spec.task.networks) resolveNetwork(view, target);
}

/** Refuses a privileged service unless the cluster allows them: whoever may run one is root on every node. */
function refusePrivileged(view: StoreView, spec: ServiceSpec): void {
  if (spec.task.container.privileged !== true || view.cluster()?.spec.allowPrivileged === true) return;
  throw new RpcError(
    'failed-precondition',
    'task.container.privileged: this cluster does not allow privileged services. ' +
      'Run "swarmctl cluster update --allow-privileged" to allow them.',
  );
}

/** Refuses mounts of protected secrets, also for admins, because operators could read them in the service's tasks. */
function refuseProtectedSecrets(view: StoreView, { task }: ServiceSpec): void {
  for (const [index, { source }] of (task.container.files?.secrets ?? []).entries()) {
    const asset = protectedBy(view, source);
    if (asset === undefined) continue;
    throw new RpcError(
      'failed-precondition',
      `task.container.files.secrets[${index}]: the secret protects ${asset}, so no service may mount it. ` +
        'Create another secret for the service.',
    );
  }
}

function attachmentsOf(view: StoreView, spec: ServiceSpec): readonly NetworkAttachmentConfig[] {
  if (spec.task.networks.length === 0) return [{ target: defaultNetworkId(view), aliases: [] }];
  if (predefinedNetworkOf(spec.task) !== undefined) return spec.task.networks;
  const attachments = spec.task.networks.map((attachment) => ({
    ...attachment,
    target: resolveNetwork(view, attachment.target).id,
  }));
  attachments.forEach(({ target }, index) => {
    if (attachments.findIndex((other) => other.target === target) === index) return;
    throw new RpcError(
      'invalid-argument',
      `task.networks[${index}].target: ` +
        `"${spec.task.networks[index]?.target ?? ''}" is a duplicate. List each network once.`,
    );
  });
  return attachments;
}

/** Refuses a port on an IPv6 address for a service without an IPv6 network. Nothing translates it to IPv4. */
function refuseIpv6Ports(view: StoreView, spec: ServiceSpec, networks: readonly NetworkAttachmentConfig[]): void {
  const index = spec.endpoint?.ports.findIndex(({ hostAddress }) => hostAddress?.includes(':') === true) ?? -1;
  if (index === -1 || networks.some(({ target }) => view.get('network', target)?.spec.ipv6 !== undefined)) return;
  throw new RpcError(
    'invalid-argument',
    `endpoint.ports[${index}].hostAddress: "${spec.endpoint?.ports[index]?.hostAddress ?? ''}" needs IPv6. ` +
      'Use an IPv4 address, or connect the service to a network with IPv6.',
  );
}

function defaultNetworkId(view: StoreView): string {
  const id = view.cluster()?.defaultNetworkId ?? '';
  if (view.get('network', id) === undefined) {
    throw new RpcError('failed-precondition', 'The cluster has no default network. Specify a network for the service.');
  }
  return id;
}

/** The routing mesh takes a port on every node; a host port only where its task runs, so two services may share it. */
function refuseTakenPorts(view: StoreView, spec: ServiceSpec, serviceId: string): void {
  const wanted = publishedPorts(spec.endpoint?.ports ?? []);
  if (wanted.length === 0) return;
  const keyOf = ({ publishedPort, protocol }: Pick<ResolvedPort, 'publishedPort'> & { protocol?: string }): string =>
    `${publishedPort}/${protocol}`;
  const proxied = wanted.find((port) => clashesWithProxy(view.cluster()?.proxy, port));
  if (proxied !== undefined) {
    throw new RpcError(
      'failed-precondition',
      `Port ${keyOf(proxied)} is used by the cluster's proxy. Give the service a route, or choose another port.`,
    );
  }
  const byKey = Map.groupBy(wanted, keyOf);
  for (const { name, state, spec: held } of view.list('container')) {
    if (state !== 'running') continue;
    const clash = held.ports.find((port) => byKey.has(keyOf(port)));
    if (clash === undefined) continue;
    throw new RpcError(
      'failed-precondition',
      `Port ${keyOf(clash)} is already published by container "${name}". Choose another port.`,
    );
  }
  for (const other of view.list('service')) {
    if (other.id === serviceId) continue;
    const clash = takenPorts(other).find((held) => byKey.get(keyOf(held))?.some((port) => clashes(port, held)));
    if (clash === undefined) continue;
    throw new RpcError(
      'failed-precondition',
      `Port ${keyOf(clash)} is already published by service "${other.spec.annotations.name}". ` +
        'Choose another port.',
    );
  }
}

/** What the service asks for, and what it was given: a port that was chosen for it is taken too. */
function takenPorts(service: Service): readonly ResolvedPort[] {
  return publishedPorts([...(service.spec.endpoint?.ports ?? []), ...service.endpoint.ports]);
}

function publishedPorts(ports: readonly PortConfig[]): readonly ResolvedPort[] {
  return ports.map(resolvePort).filter((port) => port.publishedPort !== 0);
}

function clashes(a: ResolvedPort, b: ResolvedPort): boolean {
  return a.publishMode === 'ingress' || b.publishMode === 'ingress';
}
