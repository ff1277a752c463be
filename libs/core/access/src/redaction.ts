// Objects as a viewer sees them: without hidden values, in their specs and in the messages that may quote them.
import type { Cluster, Service, ServiceSpec, Task, TaskSpec, Volume, VolumePin } from '@skep/contracts';
import { differenceOf, formerVersions, mountsVolume } from '@skep/objects';
import type { StoreView } from '@skep/store';
import { cached } from './cached.ts';
import { type AnyRow, redactIn } from './fields/field-rules.ts';
import { SERVICE_FIELDS, TASK_FIELDS } from './fields/spec-fields.ts';
import { withoutOutput, withoutQuotes } from './quoted-output.ts';
import { REDACTED, redactOptions, redactorOf, redactTexts } from './redacted-values.ts';

type Redactor = (text: string) => string;

/** An object without its hidden values, those values, and what removes them from a message. */
interface Redacted<T> {
  readonly shown: T;
  readonly hidden: readonly unknown[];
  readonly redact: Redactor;
}

/** Objects are immutable, and the tasks of a service share their spec. */
const TASK_SPECS = new WeakMap<TaskSpec, Redacted<TaskSpec>>();
const SERVICES = new WeakMap<Service, Redacted<Service>>();
const CLUSTERS = new WeakMap<Cluster, Redactor>();

export function redactTask(task: Task): Task {
  const { shown: spec, redact } = redactTaskSpec(task);
  return { ...redactTexts(task, redact), spec };
}

function redactTaskSpec({ spec, serviceName }: Task): Redacted<TaskSpec> {
  return cached(TASK_SPECS, spec, () => {
    const hidden: unknown[] = [];
    const shown = redactIn({ fields: TASK_FIELDS }, spec, (one) => hidden.push(one));
    return { shown, hidden, redact: redactorOf(hidden, publicNamesOf(serviceName, spec)) };
  });
}

/** The prefix of the names in the service's stack, and its image without a digest. */
function publicNamesOf(serviceName: string, { container }: TaskSpec): readonly string[] {
  return [serviceName.replace(/_.*/, '_'), container.image.replace(/@.*/, '')];
}

/** Redacts a service and its former versions. Those are stored as differences, which are therefore recomputed. */
export function redactService(original: Service): Redacted<Service> {
  return cached(SERVICES, original, () => {
    const hidden: unknown[] = [];
    const row: AnyRow = { fields: SERVICE_FIELDS };
    const redactSpec = (spec: ServiceSpec): ServiceSpec => redactIn(row, spec, (one) => hidden.push(one));
    const spec = redactSpec(original.spec);
    let newer = spec;
    const former = formerVersions(original).map(({ spec: formerSpec, ...version }) => {
      const redacted = redactSpec(formerSpec);
      const changes = differenceOf(newer, redacted);
      newer = redacted;
      return { ...version, changes };
    });
    const redact = messageRedactor(original, hidden);
    const versions = former.map((version) =>
      version.updateStatus ? { ...version, updateStatus: redactTexts(version.updateStatus, redact) } : version,
    );
    const history = original.history && { ...original.history, former: versions };
    return { shown: { ...redactTexts(original, redact), spec, ...(history && { history }) }, hidden, redact };
  });
}

/** For a message that may also quote the service's tasks, which can outlive their version in its history. */
export function serviceRedactor(view: StoreView, service: Service): Redactor {
  const { hidden, redact } = redactService(service);
  const failed = view
    .tasksOfService(service.id)
    .filter(({ specVersion, status }) => status.error && specVersion !== service.specVersion);
  if (failed.length === 0) return redact;
  return messageRedactor(service, [...hidden, ...new Set(failed.flatMap((task) => redactTaskSpec(task).hidden))]);
}

/**
 * Removes hidden values from a service's messages. The values of a version that has left the history are unknown, so
 * the errors from its time are removed whole.
 */
function messageRedactor({ spec, history, updateStatus, jobStatus }: Service, hidden: readonly unknown[]): Redactor {
  const { version = 1, sinceAtMs = 0 } = history?.former.at(-1) ?? history ?? {};
  const isOlder = ({ startedAtMs }: { readonly startedAtMs: number }): boolean =>
    version > 1 && startedAtMs <= sinceAtMs;
  const updates = [updateStatus ?? [], ...(history?.former ?? []).map((former) => former.updateStatus ?? [])].flat();
  const failures = [
    ...updates
      .filter(isOlder)
      .flatMap(({ state, failureReason, message }) => failureReason ?? (state === 'completed' ? [] : message)),
    ...(jobStatus?.runs ?? []).filter(isOlder).flatMap(({ state, message }) => (state === 'failed' ? message : [])),
  ];
  // A message that repeats a failure may leave out its full stop.
  const quotes = failures.map((failure) => failure.replace(/\.$/, ''));
  const withoutValues = redactorOf(hidden, publicNamesOf(spec.annotations.name, spec.task));
  return (text) => withoutValues(withoutQuotes(text, quotes));
}

export function redactServiceSpec(spec: ServiceSpec): ServiceSpec {
  return redactIn({ fields: SERVICE_FIELDS }, spec, () => undefined);
}

export function redactVolume(original: Volume): Volume {
  const hidden = [original.spec.driverOptions, original.pluginVolume?.context];
  const redact = redactorOf([...hidden, ...original.attachments.map(({ context }) => context)]);
  const { spec, pluginVolume, attachments, ...volume } = redactTexts(original, redact);
  return {
    ...volume,
    spec: { ...spec, driverOptions: redactOptions(spec.driverOptions) },
    attachments: attachments.map((attachment) => ({ ...attachment, context: redactOptions(attachment.context) })),
    ...(pluginVolume && { pluginVolume: { ...pluginVolume, context: redactOptions(pluginVolume.context) } }),
  };
}

export function redactPin(view: StoreView, original: VolumePin): VolumePin {
  const { definition, ...pin } = redactTexts(pinWithoutOutput(original), volumeRedactor(view, original.id));
  if (definition === undefined) return pin;
  return { ...pin, definition: { ...definition, driverOptions: redactOptions(definition.driverOptions) } };
}

function pinWithoutOutput(pin: VolumePin): VolumePin {
  const { operation, history, backup } = pin;
  const verification = backup?.verification && { verification: withoutOutput(backup.verification) };
  return {
    ...pin,
    ...(operation && { operation: withoutOutput(operation) }),
    ...(history && { history: { items: history.items.map((one) => withoutOutput(one)) } }),
    ...(backup && { backup: { ...withoutOutput(backup), ...verification } }),
  };
}

/** An engine's error in a failed move or backup may quote the volume's options, or the specs of its services. */
export function volumeRedactor(view: StoreView, name: string): Redactor {
  let all: readonly Redactor[] | undefined;
  return (text) => {
    all ??= [
      redactorOf([view.get('pin', name)?.definition?.driverOptions]),
      ...view
        .list('service')
        .filter((service) => service.spec.task.container.mounts.some((mount) => mountsVolume(service, mount, name)))
        .map((service) => redactService(service).redact),
    ];
    return all.reduce((rest, redact) => redact(rest), text);
  };
}

/** The settings that can hold credentials of other systems. Only admins see them. */
export function redactClusterSettings(cluster: Cluster): Cluster {
  const { defaultLogDriver: driver, prometheusUrl } = cluster.spec;
  const spec = {
    ...cluster.spec,
    ...(driver && { defaultLogDriver: { ...driver, options: redactOptions(driver.options) } }),
    ...(prometheusUrl && { prometheusUrl: prometheusUrl.replace(/\/\/[^/]*@/, `//${REDACTED}@`) }),
  };
  const { backups } = cluster;
  // What a backup lacks names the services of all stacks.
  const state = backups?.state && { ...backups.state, runs: backups.state.runs.map(({ unsaved: _, ...run }) => run) };
  return { ...cluster, spec, ...(state && { backups: { ...backups, state } }) };
}

/** Removes those settings from messages, such as a task's error from the default log driver. Undefined for none. */
export function clusterRedactor(cluster: Cluster | undefined): Redactor | undefined {
  const credentials = /\/\/([^/]*@)/.exec(cluster?.spec.prometheusUrl ?? '')?.[1];
  const options = cluster?.spec.defaultLogDriver?.options;
  if (cluster === undefined || (credentials ?? options) === undefined) return undefined;
  return cached(CLUSTERS, cluster, () => redactorOf([credentials, options]));
}
