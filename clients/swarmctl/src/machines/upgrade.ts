import { mustExist } from '@skep/base';
import { featureLevelOf } from '@skep/store';
import { saveBackup } from '../backup/backup-file.ts';
import { summariseBackup } from '../backup/backup-summary.ts';
import { CliError } from '../cli/cli-error.ts';
import { withConnection } from '../client/connection.ts';
import { installPackage, packageFor, runsPackage, type StagedPackage, stagePackage } from './install.ts';
import type { Target } from './machine.ts';
import type { DebianPackage, Packages } from './packages.ts';
import type { Operation, RollingOptions, Survey } from './rolling.ts';

export interface UpgradeOptions extends RollingOptions {
  readonly packages: Packages;
  readonly backupFile: string;
  readonly readPassphrase: () => Promise<string>;
}

/** Throws CliError for a downgrade, and for a machine without a package. */
export function planUpgrade({ health, targets }: Survey, options: UpgradeOptions): Operation {
  const { packages, progress } = options;
  const packageOf = ({ name, facts }: Target): DebianPackage => packageFor(`Node ${name}`, facts, packages);
  const pending = targets.filter((target) => !runsPackage(target.facts, packageOf(target)));
  const { version, featureLevel } = packages.release;
  const inUse = featureLevelOf(health.cluster);
  if (featureLevel < inUse) {
    const problem = `The cluster uses feature level ${inUse}, which the package does not support.`;
    throw new CliError('failed', `${problem} Skep cannot be downgraded: use a newer package.`);
  }
  const staged = new Map<Target, StagedPackage>();
  return {
    noun: 'upgrade',
    pending,
    describe: ({ facts: { installed, runsReplacedFiles } }) => {
      const isUnfinished = installed?.version === version && (installed.digest === '' || runsReplacedFiles);
      if (isUnfinished) return Promise.resolve([`install ${version} again`]);
      const to = installed?.version === version ? `another build of ${version}` : version;
      return Promise.resolve([`upgrade from ${installed?.version ?? 'an unknown version'} to ${to}`]);
    },
    prepare: async () => {
      const passphrase = await options.readPassphrase();
      for (const target of pending) {
        const { machine, name: subject } = target;
        staged.set(target, await stagePackage(machine, packageOf(target), { subject, isNew: false }, options));
      }
      await backUp(passphrase, options);
    },
    act: async (target) => {
      progress.note(`${target.name}: installing Skep ${version}`);
      await installPackage(target.machine, mustExist(staged.get(target), 'a staged package'));
    },
    finish: () => {
      const done = `Upgraded ${pending.length} of ${targets.length} machines to Skep ${version}.`;
      return Promise.resolve([pending.length > 0 ? done : `No machine needed the upgrade to Skep ${version}.`]);
    },
  };
}

/** Feature levels only rise, so this backup is the only way back. */
async function backUp(passphrase: string, { endpoint, backupFile, progress }: UpgradeOptions): Promise<void> {
  await withConnection(endpoint, (connection) => saveBackup(connection, backupFile, passphrase));
  await summariseBackup(backupFile, passphrase);
  progress.note(`Saved and verified a backup of the cluster's state: ${backupFile}`);
}
