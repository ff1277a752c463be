import path from 'node:path';
import type { Command } from 'commander';
import { addPassphraseFlag, type PassphraseFlags, readPassphrase } from '../../backup/passphrase.ts';
import { CliError } from '../../cli/cli-error.ts';
import type { Terminal } from '../../cli/terminal.ts';
import { addHostFlag, addressFor } from '../../client/host-flag.ts';
import type { RollingOptions } from '../../machines/rolling.ts';
import { addTimeoutFlag, PACKAGE_FLAG, readSteps, type StepFlags } from '../machine-flags.ts';
import { repeatable } from '../../spec/service-flags.ts';
import { parseSshAddress } from '../../ssh/address.ts';

interface RollingFlags extends StepFlags {
  readonly plan?: boolean;
  readonly sshUser?: string;
  readonly ignoreService?: readonly string[];
}

interface UpgradeFlags extends RollingFlags, PassphraseFlags {
  readonly package: string;
  readonly backupDir: string;
}

const LOOP_HELP = `
It logs in to each machine with your ssh, as root or with sudo, at the address that "node add" saved, or else at the
node's advertised address. Workers go first and the leader last. After each machine it waits until all nodes and
services are healthy. It stops at the first failure, and continues when you run it again.`;

/** `swarmctl cluster upgrade` */
export function addClusterUpgrade(parent: Command, terminal: Terminal): void {
  const command = parent
    .command('upgrade')
    .description('Install a newer Skep on every machine over SSH, one at a time')
    .requiredOption(...PACKAGE_FLAG)
    .option('--backup-dir <directory>', 'Where to save the backup that is taken first, as skep-TIME.backup', '.');
  addRollingFlags(addPassphraseFlag(command));
  command.addHelpText(
    'after',
    `
Containers keep running. It refuses a downgrade, and a cluster that is older than the previous release.${LOOP_HELP}

Examples:
  swarmctl cluster upgrade --package deploy/dist --plan
  swarmctl --host ssh://admin@m1 cluster upgrade --package deploy/dist --passphrase-file passphrase.txt`,
  );
  command.action(async (flags: UpgradeFlags) => {
    const [{ roll }, { planUpgrade }, { Packages }] = await Promise.all([
      import('../../machines/rolling.ts'),
      import('../../machines/upgrade.ts'),
      import('../../machines/packages.ts'),
    ]);
    const time = new Date(terminal.now()).toISOString().replace(/[-:]|\.\d+/g, '');
    const options = {
      ...readRollingFlags(command, flags, terminal),
      packages: await Packages.read(flags.package),
      backupFile: path.join(flags.backupDir, `skep-${time}.backup`),
      readPassphrase: () => readPassphrase(flags, terminal, 'new'),
    };
    await roll(options, planUpgrade);
  });
}

/** `swarmctl cluster reboot` */
export function addClusterReboot(parent: Command, terminal: Terminal): void {
  const command = parent
    .command('reboot')
    .description('Reboot every machine over SSH, one at a time')
    .option('--if-required', 'Only reboot machines whose updates ask for it (/run/reboot-required)');
  addRollingFlags(command);
  command.addHelpText(
    'after',
    `
Tasks that can run elsewhere are replaced first. Volumes stay where they are, so their services are down while their
machine reboots.${LOOP_HELP}

Examples:
  swarmctl cluster reboot --plan
  swarmctl cluster reboot --if-required`,
  );
  command.action(async (flags: RollingFlags & { readonly ifRequired?: boolean }) => {
    const [{ roll }, { planReboot }] = await Promise.all([
      import('../../machines/rolling.ts'),
      import('../../machines/reboot.ts'),
    ]);
    const options = { ...readRollingFlags(command, flags, terminal), isOnlyIfRequired: flags.ifRequired === true };
    await roll(options, planReboot);
  });
}

function addRollingFlags(command: Command): void {
  command
    .option('--plan', 'Show the order and the services that will be down, and change nothing (dry run)')
    .option('--ssh-user <user>', 'User to log in as on every machine')
    .addOption(repeatable('--ignore-service <service>', 'Do not wait for this service to be healthy'));
  addHostFlag(addTimeoutFlag(command));
}

function readRollingFlags(command: Command, flags: RollingFlags, terminal: Terminal): RollingOptions {
  const { sshUser, ignoreService: ignored = [] } = flags;
  if (sshUser !== undefined && parseSshAddress(`${sshUser}@host`)?.user !== sshUser) {
    throw new CliError('usage', `Invalid value "${sshUser}" for --ssh-user. Expected the name of a user.`);
  }
  const endpoint = addressFor(command, terminal);
  if (endpoint.onStaleRead !== undefined) {
    throw new CliError('usage', `"${command.name()}" needs the cluster's current state. Leave out --stale.`);
  }
  return { ...readSteps(flags, terminal), endpoint, sshUser, ignored, isDryRun: flags.plan === true };
}
