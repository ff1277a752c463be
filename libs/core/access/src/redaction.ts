// Objects as a viewer sees them: without hidden values, in their specs and in the messages that may quote them.
import type { Cluster, Service, ServiceSpec, Task, TaskSpec, Volume, VolumePin } from '@skep/contracts';
import { differenceOf, formerVersions, mountsVolume } from '@skep/objects';
import type { StoreView } from '@skep/store';
import { cached } from './cached.ts';
import { type AnyRow, redactIn } from './fields/field-rules.ts';
import { SERVICE_FIELDS, TASK_FIELDS } from './fields/spec-fields.ts';
import { REDACTED, redactOptions, redactorOf, redactTexts } from './redacted-values.ts';

type Redactor = (text: string) => string;

/** Objects are immutable, and the tasks of a service share their spec. */
const TASK_SPECS = new WeakMap<TaskSpec, { readonly spec: TaskSpec; readonly redact: Redactor }>();
const SERVICES = new WeakMap<Service, { readonly service: Service; readonly redact: Redactor }>();
const CLUSTERS = new WeakMap<Cluster, Redactor>();

export function redactTask(task: Task): Task {
  const { spec, redact } = cached(TASK_SPECS, task.spec, () => {
    const hidden: unknown[] = [];
    return {
      spec: redactIn({ fields: TASK_FIELDS }, task.spec, (one) => hidden.push(one)),
      redact: redactorOf(hidden),
    };
  });
  return { ...redactTexts(task, redact), spec };
}

/** Also in its former versions, which are stored as differences and are therefore computed again. */
export function redactService(original: Service): { readonly service: Service; readonly redact: Redactor } {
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
    const redact = redactorOf(hidden);
    const history = original.history && { ...original.history, former };
    return { service: { ...redactTexts(original, redact), spec, ...(history && { history }) }, redact };
  });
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
  const { definition, ...pin } = redactTexts(original, volumeRedactor(view, original.id));
  if (definition === undefined) return pin;
  return { ...pin, definition: { ...definition, driverOptions: redactOptions(definition.driverOptions) } };
}

/** A failed move or backup may quote the volume's options, or the dump command and environment of its services. */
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
  return { ...cluster, spec };
}

/** Removes those settings from messages, such as a task's error from the default log driver. Undefined for none. */
export function clusterRedactor(cluster: Cluster | undefined): Redactor | undefined {
  const credentials = /\/\/([^/]*@)/.exec(cluster?.spec.prometheusUrl ?? '')?.[1];
  const options = cluster?.spec.defaultLogDriver?.options;
  if (cluster === undefined || (credentials ?? options) === undefined) return undefined;
  return cached(CLUSTERS, cluster, () => redactorOf([credentials, options]));
}
