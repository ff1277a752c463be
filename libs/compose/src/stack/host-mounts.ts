// A file's bind mounts as they were written. What they become depends on the disk and the cluster.
import path from 'node:path';
import type { StackBackupPolicy, VolumeBackupPolicy } from '@skep/contracts';
import { pathWithin } from '@skep/objects';
import { formatPlace } from '../file-problems.ts';
import type { ScalarNode, SourceNode } from '../source/source-node.ts';
import { nodeAt } from '../source/tree.ts';
import type { ServiceEntry } from './service-networks.ts';
import type { StackInputs } from './stack-inputs.ts';
import { toVolumePolicy } from './volume-backups.ts';

export interface HostMount {
  /** The service's name in the cluster. */
  readonly service: string;
  readonly target: string;
  /** The absolute path on this machine. */
  readonly source: string;
  /** The same for everybody who deploys the project: `./data`, `../data`, `~/data`, or an absolute path. */
  readonly path: string;
  readonly readOnly: boolean;
  /** Compose would create a missing source. */
  readonly createsSource: boolean;
  readonly pin: boolean | undefined;
  /** From its own `x-backup`. Its `volume` is empty. */
  readonly policy: VolumeBackupPolicy | undefined;
  /** Without `policy`: from the top-level `x-backup`, or "x-backup: false". It does not affect the kind of mount. */
  readonly defaultPolicy: VolumeBackupPolicy | undefined;
  readonly place: string;
}

/** A service's bind mounts, except those with a template in their source. */
export function hostMountsOf(
  name: string,
  { service, report }: ServiceEntry,
  inputs: StackInputs,
  stack: StackBackupPolicy | undefined,
): readonly HostMount[] {
  return (service.volumes ?? []).flatMap((mount, index): readonly HostMount[] => {
    const { type, source = '', target, 'x-pin': pin, 'x-backup': backup } = mount;
    const at = ['volumes', index];
    if (type !== 'bind' || source.includes('{{')) {
      const reason = 'It belongs under a volume in the top-level "volumes", or on a bind mount with a fixed source';
      for (const key of ['x-pin', 'x-backup'] as const)
        if (mount[key] !== undefined) report.ignore([...at, key], reason);
      return [];
    }
    const isOwn = typeof backup === 'object';
    const policy = toVolumePolicy('', backup, stack, report.below(at));
    if (isOwn && backup.service !== undefined)
      report.ignore([...at, 'x-backup', 'service'], "The mount's service runs the commands");
    const node = report.node(at);
    return [
      {
        ...{ service: name, target, source: path.resolve(source), readOnly: mount.read_only === true, pin },
        path: portablePathOf(path.resolve(source), node, inputs),
        createsSource: node?.kind === 'scalar' || mount.bind?.create_host_path === true,
        policy: isOwn ? policy : undefined,
        defaultPolicy: isOwn ? undefined : policy,
        place: formatPlace(report.place(at)),
      },
    ];
  });
}

function portablePathOf(source: string, mount: SourceNode | undefined, inputs: StackInputs): string {
  const { text = '', startsWith } = sourceNodeOf(mount) ?? {};
  const inHome =
    startsWith === 'HOME' || /^~([/:]|$)/.test(text.trim()) ? path.relative(inputs.resolve('~'), source) : undefined;
  if (inHome !== undefined) return inHome === '' ? '~' : `~/${inHome}`;
  if (startsWith !== 'PWD' && !hasRelativeSource(mount)) return source;
  const relative = path.relative(inputs.resolve('.'), source);
  return relative === '' ? '.' : pathWithin('..', relative) === undefined ? `./${relative}` : relative;
}

/** Whether a bind mount's source was written relative to a Compose file. */
function hasRelativeSource(mount: SourceNode | undefined): boolean {
  const source = sourceNodeOf(mount);
  return source !== undefined && (source.isRebased === true || !/^(\/|~|\{\{|$)/.test(source.text.trim()));
}

function sourceNodeOf(mount: SourceNode | undefined): ScalarNode | undefined {
  const source = mount?.kind === 'mapping' ? nodeAt(mount, ['source']) : mount;
  return source?.kind === 'scalar' ? source : undefined;
}
