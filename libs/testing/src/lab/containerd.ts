import { existsSync, rmSync, writeFileSync } from 'node:fs';
import { eventually } from './eventually.ts';
import { LabError } from './lab-error.ts';
import type { LabProcess } from './lab-process.ts';

const START_TIMEOUT_MS = 60_000;

/** These would create files outside of the lab. */
const DISABLED_PLUGINS = ['grpc.v1.cri', 'cri.v1.runtime', 'cri.v1.images', 'internal.v1.opt', 'nri.v1.nri'];

/** Has `spawn` start a containerd that ignores the machine's configuration, and waits until it listens on `socket`. */
export async function startContainerd(
  { root, socket }: { readonly root: string; readonly socket: string },
  spawn: (argv: readonly string[]) => Promise<LabProcess>,
): Promise<LabProcess> {
  const plugins = JSON.stringify(DISABLED_PLUGINS.map((name) => `io.containerd.${name}`));
  writeFileSync(`${root}.toml`, `version = 2\ndisabled_plugins = ${plugins}\n`);
  rmSync(socket, { force: true });
  const flags = [`--config=${root}.toml`, `--root=${root}`, `--state=${socket}.state`, `--address=${socket}`];
  const daemon = await spawn(['containerd', ...flags]);
  const hasSettled = (): boolean => daemon.exit !== undefined || existsSync(socket);
  await eventually(hasSettled, { timeoutMs: START_TIMEOUT_MS, what: 'containerd listening' });
  if (daemon.exit !== undefined) throw new LabError('engine', `containerd ended while starting:\n${daemon.logTail()}`);
  return daemon;
}
