import { mkdirSync, rmSync } from 'node:fs';
import { buildTestImage, ClusterNode, Lab, mustRunCommand, releasedProgram } from '@skep/testing';
import { recordingsOf, type Release } from '@skep/testing/releases';
import { BACKUP_ENVIRONMENT, type Swarmctl, TIMEOUT_MS } from './workload.ts';

/** State directories contain addresses, and a lab's subnet varies, so each host gets a fixed second address. */
export const ADDRESSES = { m1: '192.0.2.1', w1: '192.0.2.2' } as const;

/** They also contain paths, so the lab has the same name when it is recorded and when it is tested. */
const LAB_NAME = 'it-recorded';
const RUN_DIRECTORY = '/run/skep-lab';
export const LAB_DIRECTORY = `${RUN_DIRECTORY}/${LAB_NAME}`;

/** The machines on which the state directories are recorded and opened again. No process runs yet. */
export interface RecordedCluster {
  readonly lab: Lab;
  readonly manager: ClusterNode;
  readonly worker: ClusterNode;
  readonly swarmctlOn: (node: ClusterNode) => Swarmctl;
}

/** The environment of a process whose clock is behind. */
export function clockBehindBy(durationMs: number): Record<string, string> {
  return { NODE_OPTIONS: `--import=data:text/javascript,(now=>Date.now=()=>now()-(${durationMs}))(Date.now)` };
}

/** Without an engine, only the manager can run. It needs none of the recorded paths, so that lab has its own name. */
export async function createRecordedCluster(release: string, { hasEngine = true } = {}): Promise<RecordedCluster> {
  const name = hasEngine ? LAB_NAME : `${LAB_NAME}-managers`;
  const images = hasEngine ? await Promise.all([buildTestImage(), buildTestImage({ version: '2' })]) : [];
  const hosts = [{ name: 'm1' }, { name: 'w1', engine: hasEngine }];
  const lab = await Lab.create({ name, hosts, clients: ['client'], images });
  for (const [host, address] of Object.entries(ADDRESSES)) {
    await mustRunCommand([...lab.host(host).enterCommand, 'ip', 'address', 'add', `${address}/24`, 'dev', 'eth0']);
  }
  const sockets = `${RUN_DIRECTORY}/${name}/sockets`;
  mkdirSync(sockets, { recursive: true });
  const manager = new ClusterNode(lab.host('m1'), 'manager', sockets);
  const worker = new ClusterNode(lab.host('w1'), 'worker', sockets);
  for (const node of [manager, worker]) node.release = release;
  const swarmctlOn =
    (node: ClusterNode): Swarmctl =>
    (...args) =>
      mustRunCommand([releasedProgram('swarmctl', release), ...args], {
        env: { SKEP_HOST: `unix://${node.socketPath}`, ...BACKUP_ENVIRONMENT },
        timeoutMs: TIMEOUT_MS,
      });
  return { lab, manager, worker, swarmctlOn };
}

/** Replaces the state directory of a stopped node with the one that a release wrote. */
export async function unpackState(release: Release, { kind, stateDirectory }: ClusterNode): Promise<void> {
  rmSync(stateDirectory, { recursive: true, force: true });
  mkdirSync(stateDirectory, { recursive: true });
  await mustRunCommand(['tar', '-xzf', `${recordingsOf(release)}/${kind}-state.tar.gz`, '-C', stateDirectory]);
}
