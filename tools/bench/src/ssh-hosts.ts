import { mkdirSync, writeFileSync } from 'node:fs';
import { dirname } from 'node:path';
import { fileURLToPath } from 'node:url';
import { eventually, type LabHost, mustRunCommand } from '@skep/testing';

export const ROUND_TRIP_MS = 80;
const SSHD_PORT = '2222';
const START_TIMEOUT_MS = 30_000;
const SLOW_LINK = fileURLToPath(new URL('./slow-link-process.ts', import.meta.url));

/** The variables with which programs on the laptop run `ssh`. */
type SshEnvironments = Readonly<Record<'plain' | 'persistent', Readonly<Record<string, string>>>>;

/** Lets the laptop log in to the servers as root, over a slow link. OpenSSH's other programs are beside `sshd`. */
export async function connectOverSsh(
  laptop: LabHost,
  servers: readonly LabHost[],
  sshd: string,
): Promise<SshEnvironments> {
  const bin = dirname(sshd);
  const { directory } = laptop;
  const key = `${directory}/key`;
  await mustRunCommand([`${bin}/ssh-keygen`, '-q', '-t', 'ed25519', '-N', '', '-f', key]);
  const common = [`IdentityFile ${key}`, `UserKnownHostsFile ${directory}/known`, 'StrictHostKeyChecking accept-new'];
  const environmentOf = (name: string, settings: readonly string[]): Record<string, string> => {
    const own = `${directory}/${name}`;
    mkdirSync(own);
    writeFileSync(`${own}/config`, [...common, ...settings].join('\n'));
    // ssh ignores $HOME when it looks for its configuration.
    writeFileSync(`${own}/ssh`, `#!/bin/sh\nexec ${bin}/ssh -F ${own}/config "$@"\n`, { mode: 0o755 });
    return { PATH: `${own}:${process.env['PATH']}`, HOME: directory, SSH_AUTH_SOCK: '' };
  };
  const plain = environmentOf('plain', []);
  for (const server of servers) {
    await startSshd(server, key, sshd);
    const logIn = ['ssh', `root@${server.address}`, 'true'];
    await eventually(async () => void (await mustRunCommand([...laptop.enterCommand, ...logIn], { env: plain })), {
      timeoutMs: START_TIMEOUT_MS,
      what: `${server.name} accepts a login`,
    });
  }
  const sharing = ['ControlMaster auto', `ControlPath ${directory}/%h`, 'ControlPersist yes'];
  return { plain, persistent: environmentOf('persistent', sharing) };
}

async function startSshd(host: LabHost, key: string, sshd: string): Promise<void> {
  const { directory } = host;
  const settings = [
    `ListenAddress 127.0.0.1:${SSHD_PORT}`,
    `HostKey ${key}`,
    `AuthorizedKeysFile ${key}.pub`,
    'AuthenticationMethods publickey',
    'StrictModes no',
    'PidFile none',
    `SetEnv PATH=${process.env['PATH']} DOCKER_HOST=unix://${host.dockerSocket}`,
  ];
  writeFileSync(`${directory}/sshd_config`, settings.join('\n'));
  mkdirSync('/var/empty', { recursive: true });
  // Only sshd and its sessions see these accounts, and the release where the package would install it.
  writeFileSync(`${directory}/passwd`, `root:x:0:0::${directory}:/bin/sh\nsshd:x:65534:65534::/:/bin/false\n`);
  mkdirSync(`${directory}/lib`, { recursive: true });
  const steps = [
    `mount --bind ${directory}/passwd /etc/passwd`,
    `mount -t overlay overlay -o lowerdir=${directory}/lib:/usr/lib /usr/lib`,
    `exec ${sshd} -De -f ${directory}/sshd_config`,
  ];
  await host.spawn(['unshare', '--mount', 'sh', '-c', steps.join(' && ')]);
  await host.spawn([process.execPath, SLOW_LINK, '22', SSHD_PORT, String(ROUND_TRIP_MS)]);
}
