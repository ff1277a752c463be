import type { Cluster, LogDriver, Service, ServiceSpec, TaskSpec, Volume } from '@skep/contracts';
import { differenceOf, formerVersions } from '@skep/objects';

/** What stands in for a value that the caller may not see. */
export const REDACTED = '<redacted>';

/** `NAME=value` entries with their names only. */
export function redactEnvironment(entries: readonly string[]): readonly string[] {
  return entries.map((entry) => (entry.includes('=') ? `${entry.slice(0, entry.indexOf('='))}=${REDACTED}` : entry));
}

/** Options of log and volume drivers hold tokens and passwords. */
export function redactOptions(options: Readonly<Record<string, string>>): Readonly<Record<string, string>> {
  return Object.fromEntries(Object.keys(options).map((name) => [name, REDACTED]));
}

export function redactTaskSpec(task: TaskSpec): TaskSpec {
  const { container, logDriver } = task;
  const mounts = container.mounts.map(({ volume, ...mount }) =>
    volume === undefined
      ? mount
      : { ...mount, volume: { ...volume, driverOptions: redactOptions(volume.driverOptions) } },
  );
  return {
    ...task,
    container: { ...container, env: redactEnvironment(container.env), mounts },
    ...(logDriver === undefined ? {} : { logDriver: redactLogDriver(logDriver) }),
  };
}

/** Also in its former versions, which are stored as differences and are therefore computed again. */
export function redactServiceValues(service: Service): Service {
  const spec = redactServiceSpec(service.spec);
  if (service.history === undefined) return { ...service, spec };
  let newer = spec;
  const former = formerVersions(service).map(({ spec: formerSpec, ...version }) => {
    const redacted = redactServiceSpec(formerSpec);
    const changes = differenceOf(newer, redacted);
    newer = redacted;
    return { ...version, changes };
  });
  return { ...service, spec, history: { ...service.history, former } };
}

export function redactVolume({ spec, pluginVolume, attachments, ...volume }: Volume): Volume {
  return {
    ...volume,
    spec: { ...spec, driverOptions: redactOptions(spec.driverOptions) },
    attachments: attachments.map((attachment) => ({ ...attachment, context: redactOptions(attachment.context) })),
    ...(pluginVolume && { pluginVolume: { ...pluginVolume, context: redactOptions(pluginVolume.context) } }),
  };
}

/** The settings that can hold credentials of other systems. */
export function redactClusterSettings(cluster: Cluster): Cluster {
  const { defaultLogDriver, prometheusUrl } = cluster.spec;
  const spec = {
    ...cluster.spec,
    ...(defaultLogDriver && { defaultLogDriver: redactLogDriver(defaultLogDriver) }),
    ...(prometheusUrl && { prometheusUrl: prometheusUrl.replace(/\/\/[^/]*@/, `//${REDACTED}@`) }),
  };
  return { ...cluster, spec };
}

function redactServiceSpec(spec: ServiceSpec): ServiceSpec {
  const items = spec.backups?.items.map((policy) => ({
    ...policy,
    dumpCommand: redactCommand(policy.dumpCommand),
    restoreCommand: redactCommand(policy.restoreCommand),
  }));
  return { ...spec, task: redactTaskSpec(spec.task), ...(items && { backups: { items } }) };
}

/** Database clients take passwords as arguments. */
function redactCommand(command: readonly string[]): readonly string[] {
  return command.length === 0 ? command : [REDACTED];
}

function redactLogDriver(driver: LogDriver): LogDriver {
  return { ...driver, options: redactOptions(driver.options) };
}
