import { type Command, Option } from 'commander';
import { withConnection } from '../../client/connection.ts';
import { addHostFlag, localManagerAddress } from '../../client/host-flag.ts';
import { joinSibling, startLocalManager } from '../../client/local-processes.ts';
import { parseInteger } from '../../spec/flag-reader.ts';
import { accept } from '../../spec/flag-reader.ts';
import { repeatable } from '../../spec/service-flags.ts';
import { printLine, type Terminal } from '../../cli/terminal.ts';

/** Making the first certificates and the first entries of the log. */
const INIT_DEADLINE_MS = 60_000;

interface InitFlags {
  readonly advertiseAddr?: string;
  readonly listenAddr?: string;
  readonly addressPool?: readonly string[];
  readonly subnetSize?: string;
  readonly defaultAddrPool?: readonly string[];
  readonly defaultAddrPoolMaskLength?: string;
}

/** `swarmctl init`: starts a cluster with the manager on this machine. */
export function addInit(program: Command, terminal: Terminal): void {
  const command = program
    .command('init')
    .description('start a new cluster, with the manager on this machine as its first')
    .option(
      '--advertise-addr <address>',
      'host or host:port at which other nodes reach this one (default: its only address)',
    )
    .option('--listen-addr <address>', 'host:port to listen on (default 0.0.0.0:2377)')
    .addOption(
      repeatable(
        '--address-pool <cidr>',
        'where networks get their subnets from (default 10.64.0.0/10, and for IPv6 a random fd00::/8 prefix)',
      ),
    )
    .addOption(repeatable('--default-addr-pool <cidr>', 'the same, by the name that Docker has for it').hideHelp())
    .addOption(new Option('--default-addr-pool-mask-length <bits>', 'the same as --subnet-size').hideHelp())
    .addOption(new Option('--subnet-size <bits>', 'prefix length of the IPv4 ones (default 20); IPv6 ones have 64'));
  addHostFlag(command);
  command.addHelpText(
    'after',
    `
Examples:
  swarmctl init
  swarmctl init --advertise-addr 192.168.1.10
  swarmctl init --advertise-addr 192.168.1.10:2377 --address-pool 10.200.0.0/16 --subnet-size 24`,
  );
  command.action(async (flags: InitFlags) => {
    const subnetSize = flags.subnetSize ?? flags.defaultAddrPoolMaskLength ?? '0';
    const subnetPrefixLength = accept('subnet-size', subnetSize, parseInteger(subnetSize));
    const address = localManagerAddress(command, terminal);
    await startLocalManager(address);
    await withConnection(address, async (connection) => {
      const made = await connection.localNode.init(
        {
          advertiseAddress: flags.advertiseAddr ?? '',
          listenAddress: flags.listenAddr ?? '',
          addressPools: [...(flags.addressPool ?? []), ...(flags.defaultAddrPool ?? [])],
          subnetPrefixLength,
        },
        { deadlineMs: INIT_DEADLINE_MS },
      );
      printLine(terminal.out, `Node ${made.nodeId} is now the first manager of a new cluster.`);
      printLine(terminal.out);
      printLine(terminal.out, 'To add a worker, run on its machine:');
      printLine(terminal.out);
      printLine(terminal.out, `    swarmctl join --token ${made.workerJoinToken} ${made.advertiseAddress}`);
      printLine(terminal.out);
      printLine(terminal.out, 'To add a manager, run "swarmctl join-token manager" here and do as it says.');
      await joinSibling(connection, 'worker', [made.advertiseAddress], terminal);
    });
  });
}
