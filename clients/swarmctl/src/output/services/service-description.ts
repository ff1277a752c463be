import {
  formatAffinity,
  formatCpus,
  formatDevice,
  formatDeviceRequest,
  formatNodeDown,
  formatRoute,
  formatPort,
  formatSecurity,
} from '@skep/compose/values';
import type {
  ContainerSpec,
  Mount,
  JobRun,
  Node,
  PortConfig,
  PublishFinding,
  ResourceRequirements,
  Resources,
  Service,
  ServiceStatus,
  TaskSpec,
  UpdateConfig,
} from '@skep/contracts';
import {
  containerFilesOf,
  dataMountsOf,
  type FileKind,
  formatCompactBytes,
  formatDuration,
  hostnameOf,
  isJob,
  isSentMount,
  resolveDependencies,
  resolveRestartPolicy,
  resolveUpdateConfig,
  sharesVolumes,
} from '@skep/objects';
import { describeAge } from '../formatting/age.ts';
import { describeAutoscaling } from './autoscale-description.ts';
import { describeBackupPolicies } from '../volumes/backup-description.ts';
import { describeJob } from './job-rows.ts';
import { renderPairs } from '../formatting/table.ts';
import { describeGeneric } from './task-description.ts';

/** A human-readable description of a service, with one line per field that is set. */
export function describeService(
  service: Service,
  status: ServiceStatus,
  nowMs: number,
  nodes: readonly Node[] = [],
  waiting?: ReadonlySet<JobRun>,
): string {
  const { spec } = service;
  const { container } = spec.task;
  const update = service.updateStatus;
  return renderPairs([
    ['ID', service.id],
    ['Name', spec.annotations.name],
    ['Labels', describeLabels(spec.annotations.labels)],
    ['Mode', spec.mode.kind],
    ['Tasks', describeTasks(status)],
    ...describeAutoscaling(service, nowMs),
    ['Max concurrent', spec.mode.kind === 'replicated-job' ? describeAtATime(spec.mode.maxConcurrent) : undefined],
    ...(isJob(spec.mode) ? describeJob(service, status, nowMs, waiting) : []),
    [
      'Removed',
      spec.removeAfterMs === undefined ? undefined : `${formatDuration(spec.removeAfterMs)} after it finishes`,
    ],
    ['Image', container.image],
    ['Entrypoint', container.command.join(' ')],
    ['Arguments', container.args.join(' ')],
    ['Environment', container.env.join(' ')],
    ['User', container.user],
    ['Mounts', container.mounts.map(describeMount).join(', ')],
    ['Shares volumes', dataMountsOf(spec).length === 0 ? undefined : sharesVolumes(service) ? 'yes' : 'no'],
    ['Backups', describeBackupPolicies(spec)],
    ['Secrets', describeFiles(container, 'secret')],
    ['Configs', describeFiles(container, 'config')],
    ...describeNodeAccess(spec.task),
    ['Constraints', spec.task.placement?.constraints.join(', ')],
    ['Affinities', spec.task.placement?.affinities.map(formatAffinity).join('; ')],
    ['Strategy', spec.task.placement?.strategy],
    ['Priority', spec.task.placement?.priority?.toString()],
    ['Max unavailable', spec.disruption?.maxUnavailable?.toString()],
    ['Rebalance', spec.rebalance],
    ['Runs once', status.runsOnce === true ? 'yes' : 'no'],
    ['Fence after', describeFence(spec.task.fenceAfterMs)],
    ['On node down', spec.onNodeDown === undefined ? undefined : formatNodeDown(spec)],
    ['Spread over', spec.task.placement?.preferences.map(({ spreadDescriptor }) => spreadDescriptor).join(', ')],
    ['Limits', describeResources(spec.task.resources?.limits)],
    ['Reservations', describeResources(spec.task.resources?.reservations)],
    ['Swap', describeSwap(spec.task.resources)],
    ['Registry credentials', service.registryCredentials?.registry],
    ['Restart', describeRestart(service)],
    ['Update', isJob(spec.mode) ? undefined : describeUpdateConfig(spec.update)],
    ['Rollback', isJob(spec.mode) ? undefined : describeUpdateConfig(spec.rollback)],
    ['Update state', update === undefined ? undefined : [update.state, update.message].filter(Boolean).join(': ')],
    ['Version', describeVersion(service)],
    ['Depends on', describeDependencies(service)],
    ['Ports', service.endpoint.ports.map(describePort).join(', ')],
    ...describeFindings(service, nodes),
    ['Routes', spec.routes?.items.map(formatRoute).join(' ')],
    ['Endpoint mode', spec.endpoint?.mode],
    ['Balancing', describeBalancing(service)],
    ['Virtual IPs', service.endpoint.virtualIps.map(({ address }) => address).join(', ')],
    ['Created', describeAge(service.meta.createdAtMs, nowMs)],
    ['Updated', describeAge(service.meta.updatedAtMs, nowMs)],
  ]);
}

function describeFiles(container: ContainerSpec, kind: FileKind): string {
  return containerFilesOf(container)
    .filter((file) => file.kind === kind)
    .map(({ name, path }) => `${name} at ${path}`)
    .join(', ');
}

function describeFence(fenceAfterMs: number | undefined): string | undefined {
  return fenceAfterMs === undefined ? undefined : `${formatDuration(fenceAfterMs)} without a manager`;
}

function describeTasks({ runningTasks, desiredTasks, completedTasks }: ServiceStatus): string {
  if (completedTasks === undefined) return `${runningTasks} of ${desiredTasks} running`;
  return `${completedTasks} of ${desiredTasks} completed, ${runningTasks} running`;
}

function describeAtATime(maxConcurrent: number | undefined): string {
  return maxConcurrent === undefined || maxConcurrent === 0 ? 'all' : String(maxConcurrent);
}

/** What the container may use of its node beyond its share, and where its output goes. */
function describeNodeAccess({ container, logDriver }: TaskSpec): readonly (readonly [string, string | undefined])[] {
  const { shmSizeBytes, devices, capabilityAdd, capabilityDrop } = container;
  const capabilities = [...capabilityAdd.map((name) => `+${name}`), ...capabilityDrop.map((name) => `-${name}`)];
  return [
    ['Shared memory', shmSizeBytes === undefined ? undefined : formatCompactBytes(shmSizeBytes)],
    ['Privileged', container.privileged === true ? 'yes' : undefined],
    ['PID namespace', container.isolation?.hostPid ? 'host' : undefined],
    ['IPC namespace', container.isolation?.hostIpc ? 'host' : undefined],
    ['Runtime', container.isolation?.runtime],
    ['Capabilities', capabilities.join(' ')],
    [
      'Devices',
      [
        ...(devices?.mappings ?? []).map(formatDevice),
        ...(devices?.requests ?? []).map(formatDeviceRequest),
        ...(devices?.cgroupRules ?? []),
      ].join(', '),
    ],
    ['Security options', formatSecurity(container.security)],
    ['Sysctls', describeLabels(container.sysctls)],
    ['Log driver', logDriver === undefined ? '' : `${logDriver.name} ${describeLabels(logDriver.options)}`.trim()],
  ];
}

function describeSwap(resources: ResourceRequirements | undefined): string {
  const { swapBytes, swappiness } = resources ?? {};
  const amount = swapBytes === undefined ? '' : swapBytes === -1 ? 'unlimited' : formatCompactBytes(swapBytes);
  const readiness = swappiness === undefined ? '' : `swappiness ${swappiness}`;
  return [amount, readiness].filter((part) => part !== '').join(', ');
}

export function describeLabels(labels: Readonly<Record<string, string>>): string {
  return Object.entries(labels)
    .map(([name, value]) => `${name}=${value}`)
    .join(' ');
}

export function describeResources(resources: Resources | undefined): string {
  if (resources === undefined) return '';
  const parts = [
    resources.nanoCpus > 0 ? `${formatCpus(resources.nanoCpus)} CPUs` : '',
    resources.memoryBytes > 0 ? `${formatCompactBytes(resources.memoryBytes)} memory` : '',
    resources.pids > 0 ? `${resources.pids} processes` : '',
    describeGeneric(resources.generic?.items ?? []),
  ];
  return parts.filter((part) => part !== '').join(', ');
}

function describeRestart(service: Service): string {
  const { condition, delayMs, maxAttempts, windowMs } = resolveRestartPolicy(service.spec.task);
  const limit = maxAttempts === 0 ? '' : `, at most ${maxAttempts} times`;
  const span = maxAttempts === 0 || windowMs === 0 ? '' : ` in ${formatDuration(windowMs)}`;
  return condition === 'none' ? 'none' : `${condition}, after ${formatDuration(delayMs)}${limit}${span}`;
}

function describeUpdateConfig(config: UpdateConfig | undefined): string {
  const resolved = resolveUpdateConfig(config);
  const { parallelism, delayMs, failureAction, monitorMs, maxFailureRatio, order, progressDeadlineMs, canary } =
    resolved;
  const batch = parallelism === 0 ? 'all at once' : `${parallelism} at a time`;
  const ratio = maxFailureRatio === 0 ? '' : ` above a failure ratio of ${maxFailureRatio}`;
  const rest = `each monitored for ${formatDuration(monitorMs)}, ${failureAction} on failure${ratio}`;
  const canaries = canary === 0 ? '' : `, ${canary} as canary first`;
  const deadline =
    progressDeadlineMs === 0 ? '' : `, fails after ${formatDuration(progressDeadlineMs)} without progress`;
  const errors = resolved.maxErrorRatio === undefined ? '' : `, tolerates a 5xx ratio of ${resolved.maxErrorRatio}`;
  return `${batch}, ${formatDuration(delayMs)} apart, ${order}${canaries}, ${rest}${deadline}${errors}`;
}

function describeVersion({ history }: Service): string {
  if (history === undefined) return '1';
  const origin = history.rolledBackTo === undefined ? '' : `, rolled back to ${history.rolledBackTo}`;
  return `${history.version}${origin}; ${history.former.length} earlier available for rollback`;
}

function describeDependencies({ spec }: Service): string {
  return resolveDependencies(spec)
    .map(({ service, condition }) => `${service} (${condition})`)
    .join(', ');
}

function describePort(port: PortConfig): string {
  const proxy = port.proxyProtocol === undefined ? '' : `, PROXY ${port.proxyProtocol}`;
  return `${formatPort(port)} (${port.publishMode ?? 'ingress'}${proxy})`;
}

function describeBalancing({ spec }: Service): string {
  const { sessionAffinity, weightLabel, canaryPercent } = spec.endpoint ?? {};
  const parts = [
    sessionAffinity === 'client-address' ? 'session affinity by client address' : '',
    weightLabel === undefined ? '' : `weights by node label ${weightLabel}`,
    canaryPercent === undefined ? '' : `${canaryPercent}% to the newest tasks`,
  ];
  return parts.filter((part) => part !== '').join(', ');
}

/** Whether a node's finding is about a closed port rather than a port conflict. */
export function isNotOpen({ code }: PublishFinding): boolean {
  return code !== 'late-listener';
}

/** What nodes have found about its ports, one line for each. */
function describeFindings(service: Service, nodes: readonly Node[]): readonly (readonly [string, string])[] {
  return nodes.flatMap((node) => {
    const findings = node.description?.publishFindings?.findings ?? [];
    return findings
      .filter(({ serviceId }) => serviceId === service.id)
      .map(
        (finding) =>
          [isNotOpen(finding) ? 'Not open on' : 'Warning', `${hostnameOf(node)}: ${finding.message}`] as const,
      );
  });
}

function describeMount(mount: Mount): string {
  const source = isSentMount(mount) ? `sent ${mount.project?.path}` : `${mount.type} ${mount.source}`;
  return `${source} at ${mount.target}`;
}
