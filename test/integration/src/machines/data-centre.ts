import { cpSync, mkdirSync, mkdtempSync, readFileSync, rmSync, symlinkSync, writeFileSync } from 'node:fs';
import {
  buildTestImage,
  type CommandResult,
  CURRENT_RELEASE,
  ensureDebianPackages,
  mustRunCommand,
  nodeBinary,
} from '@skep/testing';
import { cachedRelease, type Release, ROOT } from '@skep/testing/releases';
import { PrivateNetwork, SuiteMachine } from '../suite-machine.ts';
import { suiteRoot } from '../suite-root.ts';

const BUILD = { timeoutMs: 300_000 };
const SWARMCTL_TIMEOUT_MS = 900_000;

export const IMAGE = 'skep/web:1';

/**
 * As a cloud image has it: a user with sudo, no login for root, no forwarding, output before every command, and a
 * firewall that limits logins.
 */
const SERVER = `
useradd --create-home --shell /bin/bash admin
install -d -o admin /home/admin/.ssh
install -o admin /mnt/key.pub /home/admin/.ssh/authorized_keys
echo 'printf "Welcome, without a line end"' > /home/admin/.bashrc
echo 'admin ALL=(ALL) NOPASSWD: ALL' > /etc/sudoers.d/admin
echo "127.0.1.1 $(uname -n)" >> /etc/hosts
echo 'Authorised use only' > /etc/issue.net
printf 'DisableForwarding yes\\nPermitRootLogin no\\nBanner /etc/issue.net\\n' > /etc/ssh/sshd_config.d/cloud.conf
systemctl restart ssh
apt-get install --yes --no-install-recommends ufw
ufw limit ssh
ufw allow from 10.77.0.0/25
ufw allow 80,443,8080,8081/tcp
ufw --force enable`;

const LAPTOP = `
install -D -m 600 /mnt/key /root/.ssh/id_ed25519
printf 'StrictHostKeyChecking accept-new\\nLogLevel ERROR\\n' > /root/.ssh/config
ln -s /mnt/release/bin/swarmctl /usr/bin/swarmctl`;

/** Fresh servers with sshd on one network, and a laptop that has swarmctl, the package in /mnt/dist, and their key. */
export class DataCentre {
  readonly #directory: string;
  readonly #root: string;
  readonly #network: PrivateNetwork;
  readonly #machines: SuiteMachine[] = [];
  #laptop: SuiteMachine | undefined;

  private constructor(directory: string, root: string, network: PrivateNetwork) {
    this.#directory = directory;
    this.#root = root;
    this.#network = network;
  }

  /** `provideDeb` puts the package into a directory, and returns its path. */
  static async create(provideDeb = (directory: string) => buildDeb(ROOT, directory)): Promise<DataCentre> {
    await ensureDebianPackages(['systemd-container', 'iproute2', 'busybox-static', 'openssh-client']);
    const directory = mkdtempSync('/var/tmp/skep-machines-');
    const shared = `${directory}/shared`;
    const deb = await provideDeb(`${shared}/dist`);
    cpSync(CURRENT_RELEASE, `${shared}/release`, { recursive: true });
    await mustRunCommand(['ssh-keygen', '-q', '-t', 'ed25519', '-N', '', '-f', `${shared}/key`]);
    const { archive, changes } = await buildTestImage();
    writeFileSync(`${shared}/image.tar`, archive);
    const flags = changes.map((change) => `-c '${change}'`).join(' ');
    writeFileSync(`${shared}/import-image.sh`, `docker import ${flags} /mnt/image.tar ${IMAGE}\n`);
    const centre = new DataCentre(directory, await suiteRoot(deb), await PrivateNetwork.create());
    centre.#laptop = await centre.#boot('laptop', 200, LAPTOP);
    return centre;
  }

  get laptop(): SuiteMachine {
    if (this.#laptop === undefined) throw new Error('the laptop has not booted');
    return this.#laptop;
  }

  /** The directory that every machine has at /mnt. */
  get shared(): string {
    return `${this.#directory}/shared`;
  }

  /** Boots a server at 10.77.0.`number`. */
  rent(name: string, number: number): Promise<SuiteMachine> {
    return this.#boot(name, number, SERVER);
  }

  /** Runs swarmctl on the laptop. */
  async swarmctl(words: string): Promise<CommandResult> {
    const result = await this.laptop.attempt(
      `cd; SKEP_BACKUP_PASSPHRASE=secret swarmctl ${words}`,
      SWARMCTL_TIMEOUT_MS,
    );
    return { ...result, stderr: withoutSlowNotices(result.stderr) };
  }

  /** Packages an earlier release with its own scripts and units, into /mnt/NAME of every machine. */
  async addPackageOf(release: Release): Promise<void> {
    const checkout = `${this.#directory}/${release.name}`;
    mkdirSync(`${checkout}/deploy/dist`, { recursive: true });
    const files = 'tools/package deploy package.json LICENSE README.md';
    const extract = `git -c core.autocrlf=false archive "$0" ${files} | tar --extract -C "$1"`;
    await mustRunCommand(['sh', '-ec', extract, release.commit, checkout], { cwd: ROOT });
    cpSync(await cachedRelease(release), `${checkout}/deploy/dist/release`, { recursive: true });
    symlinkSync(`${ROOT}/node_modules`, `${checkout}/node_modules`);
    // Its scripts would take the feature level from the libraries of this checkout.
    const control = `${checkout}/deploy/debian/control`;
    writeFileSync(control, readFileSync(control, 'utf8').replace('@FEATURE_LEVEL@', String(release.featureLevel)));
    await buildDeb(checkout, `${this.shared}/${release.name}`);
  }

  async destroy(): Promise<void> {
    await Promise.all(this.#machines.map((machine) => machine.destroy()));
    await this.#network.destroy();
    rmSync(this.#directory, { recursive: true, force: true });
  }

  async #boot(name: string, number: number, setUp: string): Promise<SuiteMachine> {
    const machine = await SuiteMachine.boot({
      name,
      address: `10.77.0.${number}`,
      network: this.#network,
      root: this.#root,
      shared: this.shared,
      directory: `${this.#directory}/${name}`,
    });
    this.#machines.push(machine);
    await machine.run(setUp);
    return machine;
  }
}

/** The SSH connections that a server's firewall has accepted and refused since its boot. */
export async function countLogins(server: SuiteMachine): Promise<{ accepted: number; refused: number }> {
  const count = async (chain: string): Promise<number> =>
    Number.parseInt(await server.run(`iptables --list ${chain} --numeric --verbose --exact | tail -n 1`));
  return { accepted: await count('ufw-user-limit-accept'), refused: await count('ufw-user-limit') };
}

async function buildDeb(checkout: string, output: string): Promise<string> {
  const command = [nodeBinary(), `${checkout}/tools/package/src/main.ts`, '--output', output, 'deb-amd64'];
  return (await mustRunCommand(command, BUILD)).trim().split('\n')[0] ?? '';
}

/** Drops swarmctl's notices of a slow manager, because they depend on this machine's load. */
export function withoutSlowNotices(output: string): string {
  return output.replace(/^Waiting for an answer .*\n/gm, '');
}
