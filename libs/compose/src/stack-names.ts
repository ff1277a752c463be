import type {
  ContainerSpec,
  FileReference,
  Mount,
  NetworkAttachmentConfig,
  ServiceSpec,
  TaskSpec,
} from '@skep/contracts';
import { isPredefinedNetwork, STACK_LABEL } from '@skep/objects';
import type { PathProblem } from './document-path.ts';
import { isMapping, type Mapping } from './stack-service.ts';
import { PLAIN_VOLUME } from './values/mount.ts';
import { present } from './values/parsed.ts';

/** A top-level definition in a Compose file. */
export interface StackResource {
  /** As the cluster knows it: STACK_NAME, unless the file says otherwise. */
  readonly name: string;
  /** Not the stack's to make: it is there. */
  readonly isExternal: boolean;
  /** What the file says of it besides. */
  readonly definition: Mapping;
}

type Section = Exclude<keyof StackNames, 'stack'>;

/** By the names that services of the file use. */
export interface StackNames {
  readonly stack: string;
  readonly services: ReadonlyMap<string, StackResource>;
  readonly networks: ReadonlyMap<string, StackResource>;
  readonly volumes: ReadonlyMap<string, StackResource>;
  readonly secrets: ReadonlyMap<string, StackResource>;
  readonly configs: ReadonlyMap<string, StackResource>;
}

/** The network of services that name none. */
export const STACK_DEFAULT_NETWORK = 'default';

/** Rewrites a spec's references to their cluster names, and reports those that the file does not define. */
export function scopeService(
  spec: ServiceSpec,
  names: StackNames,
): { readonly spec: ServiceSpec; readonly problems: readonly PathProblem[] } {
  const scoping = new Scoping(names);
  const { annotations, dependsOn } = spec;
  const scoped = {
    ...spec,
    annotations: { ...annotations, labels: scoping.labelled(annotations.labels) },
    task: scoping.task(spec.task),
    ...present(
      'dependsOn',
      dependsOn && {
        services: dependsOn.services.map((dependency) => {
          return { ...dependency, service: scoping.nameOf('services', dependency.service, 'depends_on') };
        }),
      },
    ),
  };
  return { spec: scoped, problems: scoping.problems };
}

class Scoping {
  readonly problems: PathProblem[] = [];
  private readonly names: StackNames;

  constructor(names: StackNames) {
    this.names = names;
  }

  labelled(labels: Readonly<Record<string, string>>): Readonly<Record<string, string>> {
    return { ...labels, [STACK_LABEL]: this.names.stack };
  }

  /** The name as the cluster knows it; noted as a problem at the key when the file does not explain it. */
  nameOf(section: Section, name: string, key: string): string {
    return this.find(section, name, key)?.name ?? name;
  }

  task(task: TaskSpec): TaskSpec {
    const { networks, placement } = task;
    return {
      ...task,
      networks: (networks.length === 0 ? [{ target: STACK_DEFAULT_NETWORK, aliases: [] }] : networks).map(
        (attachment) => this.network(attachment),
      ),
      container: this.container(task.container),
      ...present(
        'placement',
        placement && {
          ...placement,
          affinities: placement.affinities.map((affinity) => {
            // Also to services of other stacks, by their whole names.
            return { ...affinity, service: this.names.services.get(affinity.service)?.name ?? affinity.service };
          }),
        },
      ),
    };
  }

  private find(section: Section, name: string, key: string): StackResource | undefined {
    const found = this.names[section].get(name);
    if (found !== undefined) return found;
    this.problems.push({
      path: [key],
      text: `"${name}" is not defined. Add it under "${section}" at the top level of the file.`,
    });
    return undefined;
  }

  private network(attachment: NetworkAttachmentConfig): NetworkAttachmentConfig {
    const { target } = attachment;
    if (isPredefinedNetwork(target) && !this.names.networks.has(target)) return attachment;
    return { ...attachment, target: this.nameOf('networks', target, 'networks') };
  }

  private container(container: ContainerSpec): ContainerSpec {
    const { files } = container;
    return {
      ...container,
      labels: this.labelled(container.labels),
      mounts: container.mounts.map((mount) => this.mount(mount)),
      ...present(
        'files',
        files && {
          secrets: files.secrets.map((reference) => this.file('secrets', reference)),
          configs: files.configs.map((reference) => this.file('configs', reference)),
        },
      ),
    };
  }

  private mount(mount: Mount): Mount {
    if (mount.type !== 'volume' || mount.source === '') return mount;
    const volume = this.find('volumes', mount.source, 'volumes');
    if (volume === undefined) return mount;
    if (volume.isExternal) return { ...mount, source: volume.name };
    const { driver, driver_opts: driverOptions, labels } = volume.definition;
    const own = mount.volume ?? PLAIN_VOLUME;
    const options = {
      ...own,
      driver: own.driver || (typeof driver === 'string' ? driver : ''),
      driverOptions: { ...toTexts(driverOptions), ...own.driverOptions },
      labels: this.labelled({ ...toTexts(labels), ...own.labels }),
    };
    return { ...mount, source: volume.name, volume: options };
  }

  /** In the container a file keeps the name that the Compose file has for it. */
  private file(section: 'secrets' | 'configs', reference: FileReference): FileReference {
    const { source, target } = reference;
    return { ...reference, source: this.nameOf(section, source, section), target: target || source };
  }
}

function toTexts(given: unknown): Readonly<Record<string, string>> {
  return isMapping(given) ? Object.fromEntries(Object.entries(given).map(([name, text]) => [name, String(text)])) : {};
}
