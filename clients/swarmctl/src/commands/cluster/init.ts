import { type Command, Option } from 'commander';
import { withConnection } from '../../client/connection.ts';
import { addHostFlag, localManagerAddress } from '../../client/host-flag.ts';
import { joinSibling, printWarnings, startLocalManager } from '../../client/local-processes.ts';
import { mustBeAbleToRunTasks } from '../../client/machine-check.ts';
import { parseInteger } from '../../spec/flag-reader.ts';
import { accept } from '../../spec/flag-reader.ts';
import { repeatable } from '../../spec/service-flags.ts';
import { printLine, type Terminal } from '../../cli/terminal.ts';
import { setAutolock } from './cluster-autolock.ts';
import { setEncryption } from './cluster-encryption.ts';
import { initOrResume } from './init-or-resume.ts';

interface InitFlags {
  readonly advertiseAddr?: string;
  readonly listenAddr?: string;
  readonly autolock?: boolean;
  readonly encrypt?: boolean;
  readonly addressPool?: readonly string[];
  readonly reservedRange?: string;
  readonly subnetSize?: string;
  readonly defaultAddrPool?: readonly string[];
  readonly defaultAddrPoolMaskLength?: string;
}

/** `swarmctl init`: starts a cluster with the manager on this machine. */
export function addInit(program: Command, terminal: Terminal): void {
  const command = program
    .command('init')
    .description('Create a cluster with this node as its first manager')
    .option(
      '--advertise-addr <address>',
      "Address advertised to other nodes, as host or host:port (default: this node's only address)",
    )
    .option('--autolock', 'Require an unlock key to start a manager, and print the key')
    .option('--encrypt', "Encrypt all containers' traffic between nodes with WireGuard")
    .option('--listen-addr <address>', 'Listen address, as host:port (default 0.0.0.0:2377)')
    .addOption(
      repeatable(
        '--address-pool <cidr>',
        'Address pool for network subnets (default 10.64.0.0/10, and a random fd00::/8 prefix for IPv6)',
      ),
    )
    .option(
      '--reserved-range <cidr>',
      'Private /14 that nodes use internally; cannot change later (default 10.196.0.0/14)',
    )
    .addOption(repeatable('--default-addr-pool <cidr>', 'Docker-compatible alias for --address-pool').hideHelp())
    .addOption(
      new Option('--default-addr-pool-mask-length <bits>', 'Docker-compatible alias for --subnet-size').hideHelp(),
    )
    .addOption(
      new Option('--subnet-size <bits>', 'Prefix length of IPv4 subnets (default 20); IPv6 subnets are always /64'),
    );
  addHostFlag(command);
  command.addHelpText(
    'after',
    `
Examples:
  swarmctl init
  swarmctl init --advertise-addr 192.168.1.10
  swarmctl init --encrypt
  swarmctl init --reserved-range 10.200.0.0/14
  swarmctl init --advertise-addr 192.168.1.10:2377 --address-pool 10.200.0.0/16 --subnet-size 24`,
  );
  command.action(async (flags: InitFlags) => {
    const subnetSize = flags.subnetSize ?? flags.defaultAddrPoolMaskLength ?? '0';
    const subnetPrefixLength = accept('subnet-size', subnetSize, parseInteger(subnetSize));
    const address = localManagerAddress(command, terminal);
    await mustBeAbleToRunTasks(address, { encrypts: flags.encrypt === true });
    await startLocalManager(address);
    await withConnection(address, async (connection) => {
      const made = await initOrResume(connection, {
        advertiseAddress: flags.advertiseAddr ?? '',
        listenAddress: flags.listenAddr ?? '',
        addressPools: [...(flags.addressPool ?? []), ...(flags.defaultAddrPool ?? [])],
        subnetPrefixLength,
        ...(flags.reservedRange === undefined ? {} : { reservedRange: flags.reservedRange }),
      });
      const resumed = `An earlier command made node ${made.nodeId} a manager. Its settings stay as they are.`;
      printLine(
        terminal.out,
        made.isResumed ? resumed : `Node ${made.nodeId} is now the first manager of a new cluster.`,
      );
      printWarnings(made, terminal);
      // Before the worker joins, so that an interrupted command can be repeated.
      if (flags.encrypt === true) await setEncryption(connection, terminal, true);
      printLine(terminal.out);
      printLine(terminal.out, 'To add a worker, run this command on it:');
      printLine(terminal.out);
      printLine(terminal.out, `    swarmctl join --token ${made.workerJoinToken} ${made.advertiseAddress}`);
      printLine(terminal.out);
      printLine(terminal.out, 'To add a manager, run "swarmctl join-token manager" and follow the instructions.');
      if (flags.autolock === true) {
        printLine(terminal.out);
        await setAutolock(connection, terminal, true);
      }
      await joinSibling(connection, 'worker', [made.advertiseAddress], terminal);
    });
  });
}
