import type { Command } from 'commander';
import { backUpArtifacts, FILE_LACKS_ARTIFACTS } from '../../backup/artifact-backup.ts';
import { saveBackup } from '../../backup/backup-file.ts';
import { addPassphraseFlag, type PassphraseFlags, readPassphrase } from '../../backup/passphrase.ts';
import { withConnection } from '../../client/connection.ts';
import { addHostFlag, addressFor } from '../../client/host-flag.ts';
import { checkFormat, printJson } from '../../output/formatting/format.ts';
import { renderPairs } from '../../output/formatting/table.ts';
import { printLine, type Terminal } from '../../cli/terminal.ts';

/** `swarmctl cluster backup FILE`, and `… backup verify FILE`. */
export function addClusterBackup(parent: Command, terminal: Terminal): void {
  const command = parent
    .command('backup')
    .description('Save the cluster state, including its keys, to a passphrase-encrypted file')
    .usage('[options] FILE | verify FILE')
    .argument('<file>', 'File to create');
  addPassphraseFlag(command);
  addHostFlag(command);
  command.addHelpText(
    'after',
    `
A backup is a consistent snapshot that includes every change acknowledged before it. Take it on any running manager.
Without a quorum, "swarmctl --stale cluster backup FILE" saves the local state of one manager.

The file has no volumes, images or project files. If the cluster has a backup repository, the command then saves the
images and project files that only the cluster has there.

Examples:
  swarmctl cluster backup --passphrase-file /root/passphrase cluster.backup
  swarmctl cluster backup verify cluster.backup`,
  );
  command.action(async (file: string, flags: PassphraseFlags) => {
    const passphrase = await readPassphrase(flags, terminal, 'new');
    await withConnection(addressFor(command, terminal), async (connection) => {
      const { header, sizeBytes } = await saveBackup(connection, file, passphrase);
      const which = `cluster ${header.clusterId} at log index ${header.appliedIndex}`;
      printLine(terminal.out, `Saved ${which} to ${file}: ${sizeBytes} bytes of state.`);
      if (!header.stale) return backUpArtifacts(connection, terminal);
      printLine(terminal.err, 'This backup was taken without a quorum and may lack the latest changes.');
      printLine(terminal.err, `${FILE_LACKS_ARTIFACTS}, and none were saved in the backup repository.`);
    });
  });
  addVerify(command, terminal);
}

function addVerify(parent: Command, terminal: Terminal): void {
  const command = parent
    .command('verify')
    .description('Verify the integrity of a backup (no manager needed)')
    .argument('<file>', 'File created by "cluster backup"')
    .option('--format <format>', 'Output format: table or json');
  addPassphraseFlag(command);
  command.action(async (file: string, flags: PassphraseFlags & { readonly format?: string }) => {
    checkFormat(flags);
    // A flag that stands before "verify" was read by the command above it.
    const passphrase = await readPassphrase({ ...parent.opts(), ...flags }, terminal, 'present');
    const { summariseBackup } = await import('../../backup/backup-summary.ts');
    const summary = await summariseBackup(file, passphrase);
    const { header, counts } = summary;
    if (flags.format === 'json') {
      printJson(terminal.out, summary);
      return;
    }
    terminal.out.write(
      renderPairs([
        ['Backup', `${file} is valid`],
        ['Cluster', `${header.clusterName} (${header.clusterId})`],
        ['Log index', `${header.appliedIndex} of term ${header.term}`],
        ['Taken', `${new Date(header.takenAtMs).toISOString()} by ${header.nodeId}, version ${header.version}`],
        ['Managers', summary.managerAddresses.join(', ')],
        ['Size', `${summary.sizeBytes} bytes`],
        [
          'Objects',
          Object.entries(counts)
            .map(([kind, count]) => `${count} ${kind}`)
            .join(', '),
        ],
      ]),
    );
    if (header.stale)
      printLine(terminal.err, 'This backup was taken without a quorum and may lack the latest changes.');
  });
}
