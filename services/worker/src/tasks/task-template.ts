import type { ContainerSpec, Mount, NodeDescription, Task } from '@skep/contracts';
import { expandTemplate, TemplateError, templateContextOf } from '@skep/objects';

export { templateContextOf };

/** The parts of a node's description that templates and resource limits depend on. */
export type ContainerNode = Pick<NodeDescription, 'hostname' | 'platform' | 'resources'>;
type TemplateNode = Pick<ContainerNode, 'hostname' | 'platform'>;

/**
 * The container's spec with its placeholders filled in, where Docker Swarm allows them: in the host name, in variables,
 * and in the sources, targets, volume labels and driver options of mounts.
 */
export function fillInTemplates(task: Task, taskName: string, node: TemplateNode): ContainerSpec {
  const { container } = task.spec;
  const context = templateContextOf(task, taskName, node);
  const expand = (text: string): string => expandTemplate(text, context);
  return {
    ...container,
    hostname: checkedHostname(expand(container.hostname)),
    env: container.env.map(expand),
    mounts: container.mounts.map((mount) => expandMount(mount, expand)),
  };
}

/** The engine writes the host name to /etc/hostname and /etc/hosts, where a label's value must not add lines. */
function checkedHostname(hostname: string): string {
  if (!/\p{Cc}/u.test(hostname)) return hostname;
  throw new TemplateError(
    `The host name template gives ${JSON.stringify(hostname)}, which has a control character. ` +
      'Change the template or the value that it uses.',
  );
}

function expandMount(mount: Mount, expand: (text: string) => string): Mount {
  const { volume } = mount;
  const expandValues = (map: Readonly<Record<string, string>>): Readonly<Record<string, string>> =>
    Object.fromEntries(Object.entries(map).map(([name, value]) => [name, expand(value)]));
  return {
    ...mount,
    source: expand(mount.source),
    target: expand(mount.target),
    ...(volume === undefined
      ? {}
      : {
          volume: {
            ...volume,
            labels: expandValues(volume.labels),
            driverOptions: expandValues(volume.driverOptions),
          },
        }),
  };
}
