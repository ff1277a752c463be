import type { ContainerSpec } from '@skep/contracts';
import type { ContainerCreation, ContainerInspection } from '@skep/ports';

/** How a process ends, beside its exit code. */
export interface ExitDetails {
  readonly oomKilled?: boolean;
  /** No event tells of it. */
  readonly isUnheard?: boolean;
  /** Somebody has told it to. */
  readonly isTold?: boolean;
  /** The number of the signal that it was told by. Default: SIGTERM's. */
  readonly signal?: string;
}

/** A container of the engine in memory. */
export interface FakeContainer {
  readonly creation: ContainerCreation;
  readonly output: { readonly stream: 'stdout' | 'stderr'; readonly timestampMs: number; readonly text: string }[];
  inspection: ContainerInspection;
}

/** Whether it has processes. */
export function isLive(container: FakeContainer): boolean {
  return container.inspection.status === 'running' || container.inspection.status === 'paused';
}

/** What the engine says of a container that it has just made. */
export function toCreated(id: string, creation: ContainerCreation): ContainerInspection {
  return {
    id,
    name: creation.name,
    labels: { ...creation.spec.labels, ...creation.labels },
    image: creation.spec.image,
    status: 'created',
    pid: 0,
    exitCode: 0,
    error: '',
    oomKilled: false,
    health: 'none',
    startedAtMs: 0,
    finishedAtMs: 0,
    ...(creation.spec.stopSignal === '' ? {} : { stopSignal: creation.spec.stopSignal }),
    addresses: Object.fromEntries(creation.networks.map((network) => [network.name, network.address])),
    ...ipv6Of(creation),
  };
}

function ipv6Of({ networks }: ContainerCreation): Pick<ContainerInspection, 'ipv6Addresses'> {
  const given = networks.filter((network) => network.ipv6Address !== undefined);
  if (given.length === 0) return {};
  return { ipv6Addresses: Object.fromEntries(given.map(({ name, ipv6Address = '' }) => [name, ipv6Address])) };
}

/** Runs the tiny shell that FakeEngine describes; undefined for a command that goes on running. */
export function runScript(container: FakeContainer): number | undefined {
  const script = scriptOf(container.creation.spec);
  if (script === undefined) return undefined;
  for (const statement of script.split(';').map((part) => part.trim())) {
    const exit = /^exit (\d+)$/.exec(statement);
    if (exit !== null) return Number(exit[1]);
    const echo = /^echo (.*?)( >&2)?$/.exec(statement);
    if (echo === null) return undefined;
    container.output.push({
      stream: echo[2] === undefined ? 'stdout' : 'stderr',
      timestampMs: Date.now(),
      text: `${echo[1]}\n`,
    });
  }
  return 0;
}

function scriptOf(spec: ContainerSpec): string | undefined {
  const words = [...spec.command, ...spec.args];
  return words[0] === 'sh' && words[1] === '-c' ? words[2] : undefined;
}
