import { mkdirSync, symlinkSync, writeFileSync } from 'node:fs';
import path from 'node:path';
import { releasedProgram, runCommand } from '@skep/testing';
import { ADDRESSES, type RecordedCluster } from './recorded-cluster.ts';
import { TIMEOUT_MS } from './workload.ts';

/** Releases from this feature level on are recorded with an SSH context of swarmctl. */
export const CONTEXT_LEVEL = 10;
export const CONTEXT = 'recorded';
export const SSH_ACCOUNT = `admin@${ADDRESSES.m1}`;

/**
 * The environment of a swarmctl that keeps its contexts in `config`. Its `ssh` is a stand-in, which starts a shell on
 * the manager's host. That shell finds the manager's programs, state and socket as it would on an installed machine.
 */
export function createLaptop({ manager }: RecordedCluster, config: string): Record<string, string> {
  const root = `${manager.host.directory}/ssh`;
  for (const folder of ['etc/skep', 'usr/lib', 'sockets']) mkdirSync(`${root}/${folder}`, { recursive: true });
  writeFileSync(`${root}/etc/skep/worker.env`, `SKEP_STATE_DIR=${manager.stateDirectory}\n`);
  symlinkSync(manager.release, `${root}/usr/lib/skep`);
  const ssh = `#!/bin/sh
case "$*" in *' ${SSH_ACCOUNT} '*) ;; *) exit 255 ;; esac
for command; do :; done
exec ${manager.host.enterCommand.join(' ')} unshare --mount --propagation private sh -ec '
  for folder in /etc /usr/lib; do mount -n -t overlay -o lowerdir=${root}$folder:$folder installed $folder; done
  mount -n --bind ${path.dirname(manager.socketPath)} ${root}/sockets
  mount -n -t tmpfs run /run
  mkdir /run/skep
  ln -s ${root}/sockets/${path.basename(manager.socketPath)} /run/skep/manager.sock
  exec sh -c "$0"' "$command"
`;
  writeFileSync(`${root}/ssh`, ssh, { mode: 0o755 });
  return { SKEP_CONFIG: config, PATH: `${root}:${process.env['PATH']}` };
}

/** Has the release's `node add` save the cluster as a context in `config`. */
export async function createContext(cluster: RecordedCluster, config: string): Promise<void> {
  const swarmctl = releasedProgram('swarmctl', cluster.manager.release);
  const add = [swarmctl, 'node', 'add', '--new-cluster', CONTEXT, '--timeout', '1s', SSH_ACCOUNT];
  const { stderr } = await runCommand(add, { env: createLaptop(cluster, config), timeoutMs: TIMEOUT_MS });
  // Once it has saved the context and labelled the node, it waits for a worker, which this manager's host lacks.
  if (!stderr.includes(' is not ready:')) throw new Error(`"node add" did not reach the manager: ${stderr}`);
}
