/**
 * `npm run demo`: a real cluster with a real service on it, on this one machine. See `runDemo` for what it shows.
 * Options: `--keep` leaves the cluster running until it is interrupted.
 */
import { ensureDebianPackages, findOnPath, LAB_PACKAGES, LabError, requireLab } from '@skep/testing';
import { runDemo } from './demo.ts';

const HELP = `Usage: npm run demo [-- --keep]

Starts three managers and three workers, each worker with its own Docker Engine, in network namespaces on this machine.
Then runs a service, injects failures and shows the recovery. Requires Linux and root. Cleans up when it exits.

  --keep   keep the cluster running until Ctrl-C, and print how to connect to it
`;

async function main(args: readonly string[]): Promise<number> {
  if (args.includes('--help') || args.includes('-h')) {
    process.stdout.write(HELP);
    return 0;
  }
  const unknown = args.find((arg) => arg !== '--keep');
  if (unknown !== undefined) {
    process.stderr.write(`Unknown argument "${unknown}". The options are --keep and --help.\n`);
    return 2;
  }
  await ensureDebianPackages([...LAB_PACKAGES, 'haproxy', 'curl'], { log: (line) => console.log(`  ${line}`) });
  // Debian 13 moved the CLI out of docker.io.
  if (findOnPath('docker') === undefined) await ensureDebianPackages(['docker-cli']);
  const obstacle = requireLab();
  if (obstacle !== undefined) {
    process.stderr.write(`${obstacle}\n`);
    return 2;
  }
  await runDemo({ keep: args.includes('--keep') });
  return 0;
}

try {
  process.exitCode = await main(process.argv.slice(2));
} catch (error) {
  process.stderr.write(`${error instanceof LabError ? error.message : String((error as Error).stack)}\n`);
  process.exitCode = 1;
}
