import { type ClusterNode, pause, type SimRandom } from '@skep/testing';
import type { ClusterFixture } from '../cluster-fixture.ts';
import { pick, type Run } from './run.ts';
import { replicas } from './shop.ts';

/** These are never killed, so that a leak has the whole run to show. They are paused instead. */
export const SURVIVORS = ['m1', 'w1'];

const TARGETS = ['leader', 'leader', 'follower', 'database', 'database', 'database', 'worker'];
const KINDS = ['kill', 'pause', 'partition', 'power cut', 'engine kill', 'container kill'] as const;
/** The longest outlasts the bound of an outage, and the two minutes that an operation waits for a node. */
const DURATIONS_S = [1, 3, 5, 10, 20, 30, 130];

type Kind = (typeof KINDS)[number];

/** Injects one fault, and ends it. */
export async function injectFault(run: Run, fixture: ClusterFixture, random: SimRandom): Promise<void> {
  const [target, drawn, seconds] = [pick(random, TARGETS), pick(random, KINDS), pick(random, DURATIONS_S)];
  const node = await findTarget(run, fixture, target, random.nextInt(0, 6));
  const kind = feasibleKind(drawn, node);
  const durationMs = kind === 'container kill' ? 0 : seconds * 1_000;
  run.note(`fault: ${kind} of ${node.name} (${target}) for ${durationMs / 1_000} s`);
  run.count(`fault: ${kind} of a ${node.kind}`);
  await withFault(run, [{ node, kind }], () => pause(durationMs));
}

/** The nodes, which are all managers or all workers, have their faults until `meanwhile` settles. */
export async function withFault(
  run: Run,
  faults: readonly { readonly node: ClusterNode; readonly kind: Kind }[],
  meanwhile: () => Promise<void>,
): Promise<void> {
  const nodes = faults.map(({ node }) => node);
  await run.disturb((nodes[0] as ClusterNode).kind, async () => {
    run.faulty = nodes;
    try {
      const ends = await Promise.all(faults.map(({ node, kind }) => begin(run, kind, node)));
      await meanwhile().finally(() => Promise.all(ends.map((end) => end())));
    } finally {
      run.faulty = [];
    }
  });
  run.note(`fault: ended on ${nodes.map(({ name }) => name).join(' and ')}`);
}

async function findTarget(run: Run, fixture: ClusterFixture, target: string, choice: number): Promise<ClusterNode> {
  if (target === 'leader') return fixture.leader();
  const nodes = target === 'follower' ? await fixture.followers() : run.cluster.workers;
  const database = target === 'database' ? (await replicas(run)).find(({ isDatabase }) => isDatabase) : undefined;
  return database?.node ?? (nodes[choice % nodes.length] as ClusterNode);
}

export function feasibleKind(drawn: Kind, node: ClusterNode): Kind {
  const kind = node.kind === 'manager' && (drawn === 'engine kill' || drawn === 'container kill') ? 'kill' : drawn;
  return SURVIVORS.includes(node.name) && (kind === 'kill' || kind === 'power cut') ? 'pause' : kind;
}

/** Returns the step that ends the fault. */
async function begin(run: Run, kind: Kind, node: ClusterNode): Promise<() => unknown> {
  const { lab } = run.cluster;
  switch (kind) {
    case 'kill':
      await node.kill();
      return () => node.start();
    case 'pause':
      node.process.signal('SIGSTOP');
      return () => node.process.signal('SIGCONT');
    case 'partition':
      await lab.partition(node.host);
      return () => lab.heal(node.host);
    case 'power cut':
      await lab.crash(node.host);
      return () => lab.restart(node.host).then(() => node.start());
    case 'engine kill':
      await node.host.killEngine();
      return () => node.host.startEngine();
    case 'container kill':
      for (const replica of await replicas(run)) {
        if (replica.node === node) await node.host.engine.request('POST', `/containers/${replica.containerId}/kill`);
      }
      return () => undefined;
  }
}
