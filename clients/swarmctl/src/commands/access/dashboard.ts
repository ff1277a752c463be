import { once } from 'node:events';
import { connect } from 'node:net';
import type { Duplex } from 'node:stream';
import { READ } from '@skep/deploy/control';
import type { Command } from 'commander';
import { CliError } from '../../cli/cli-error.ts';
import { printLine, type Terminal } from '../../cli/terminal.ts';
import { warn } from '../../cli/warning.ts';
import { withConnection } from '../../client/connection.ts';
import { addHostFlag, addressFor } from '../../client/host-flag.ts';
import { parseSshUrl, type SshAddress } from '../../ssh/address.ts';

/** A firewall that drops packets gives no answer at all. */
const PORT_TIMEOUT_MS = 2_000;

const HELP = `
The page has the rights of the current user. Its certificate is signed by the cluster's root, so the browser warns until
you import the output of "swarmctl cluster ca".

If the manager is reached over SSH and the dashboard's port is closed, a command in a terminal opens a tunnel by itself.

Examples:
  swarmctl dashboard
  swarmctl --context prod dashboard`;

/** `swarmctl dashboard` */
export function addDashboard(program: Command, terminal: Terminal): void {
  const command = program
    .command('dashboard')
    .description('Print a one-time login link for the web dashboard')
    .option('--tunnel', 'Serve the dashboard on 127.0.0.1 through SSH, until Ctrl-C')
    .addHelpText('after', HELP);
  addHostFlag(command);
  command.action(async ({ tunnel = false }: { readonly tunnel?: boolean }) => {
    const { link, account } = await withConnection(addressFor(command, terminal), async ({ address, dashboard }) => {
      if (tunnel && !address.startsWith('ssh:')) {
        throw new CliError('usage', '--tunnel needs a manager that is reached over SSH. Add --host ssh://USER@HOST.');
      }
      return { link: await dashboard.createLoginLink({}, READ), account: parseSshUrl(address)?.address };
    });
    const print = (url: string): void => {
      printLine(terminal.out, url);
      const minutes = Math.round((link.expiresAtMs - terminal.now()) / 60_000);
      printLine(terminal.err, `The link works once, and expires in ${minutes} minutes.`);
    };
    const url = new URL(link.url);
    // The proxy serves a route only under its own name.
    const isRouted = url.port === '';
    if (tunnel && isRouted) warn(terminal, '--tunnel has no effect, because the dashboard has a route.');
    if (account === undefined || isRouted || (!tunnel && (await isOpen(url)))) return print(link.url);
    if (tunnel || terminal.out.isTty) return serveThrough(account, url, print, terminal);
    // A script that reads the link waits for this command to end.
    print(link.url);
    warn(terminal, `${url.host} cannot be reached from here. To go through SSH, add --tunnel.`);
  });
}

function destinationOf({ hostname, port }: URL): { readonly host: string; readonly port: number } {
  return { host: hostname.replace(/^\[|]$/g, ''), port: Number(port) };
}

function isOpen(url: URL): Promise<boolean> {
  const socket = connect(destinationOf(url));
  return once(socket, 'connect', { signal: AbortSignal.timeout(PORT_TIMEOUT_MS) })
    .then(
      () => true,
      () => false,
    )
    .finally(() => socket.destroy());
}

/** TLS and the login stay between the browser and the manager, so the port gives other local users no rights. */
async function serveThrough(
  account: SshAddress,
  url: URL,
  print: (url: string) => void,
  terminal: Terminal,
): Promise<void> {
  const [{ KeptLogins }, { LOOPBACK, withPortTunnel }] = await Promise.all([
    import('../../ssh/kept-logins.ts'),
    import('../../ssh/port-tunnel.ts'),
  ]);
  const kept = new KeptLogins();
  const say = (line: string): void => printLine(terminal.err, line);
  const dial = (): Promise<Duplex> => kept.dial(account, destinationOf(url), { onWait: say });
  try {
    // Any prompt or failure comes before the link.
    (await dial()).destroy();
    await withPortTunnel(
      Number(url.port),
      () => dial().catch((error: Error) => void say(error.message)),
      (port) => {
        print(`https://${LOOPBACK}:${port}${url.pathname}${url.hash}`);
        say(`It leads to ${url.host} through SSH, until you press Ctrl-C.`);
        return terminal.interruptible((interrupted) => once(interrupted, 'abort'));
      },
    );
  } finally {
    kept.close();
  }
}
