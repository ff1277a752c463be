import type { FakeEngine } from '@skep/testing';
import type { NodeAgentDependencies } from '../src/process/agent/node-agent.ts';

type MachineParts = Pick<
  NodeAgentDependencies,
  | 'images'
  | 'files'
  | 'volumes'
  | 'hasProcess'
  | 'signalProcess'
  | 'genericResources'
  | 'sysctl'
  | 'nodeRequests'
  | 'containers'
  | 'onDirectives'
  | 'findIpv6Address'
  | 'observer'
>;

/** An agent's view of a machine that has nothing but a fake engine. Secrets, configs and cluster volumes go nowhere. */
export function fakeMachineParts(engine: FakeEngine): MachineParts {
  const ignore = (): undefined => undefined;
  return {
    images: { notePulled: ignore, noteUsed: ignore },
    files: { retainedIds: [], take: ignore, write: async () => [], remove: ignore, sweep: ignore },
    volumes: { takeVolumes: ignore, prepare: async () => new Map() },
    hasProcess: async ({ containerId }) => engine.statusOf(containerId) === 'running',
    signalProcess: async ({ containerId }) => {
      if (engine.statusOf(containerId) === 'running') engine.exit(containerId, 143);
    },
    genericResources: [],
    sysctl: async () => String(engine.description.resources.pids),
    nodeRequests: { answer: async () => ({ error: "this node's engine and network are simulated" }) },
    containers: { attachments: [], onChange: ignore },
    onDirectives: ignore,
    findIpv6Address: ignore,
    observer: { connected: ignore, disconnected: ignore },
  };
}
