// "npm run demo". It runs from source, so that it can say what kind of demo this machine allows before it builds.
import { once } from 'node:events';
import { forgetClientSettings, LabError, mustRunCommand, probeMachine } from '@skep/testing';
import { Demo } from './demo.ts';
import type { DemoCluster } from './demo-cluster.ts';
import { heading } from './output.ts';
import { RealCluster } from './real-cluster.ts';

const HELP = `Usage: npm run demo -- [--keep] [--simulate] [--no-build]

Starts three managers and three workers, runs a service, injects failures and shows the recovery. Cleans up when it
exits. As root on Linux, each worker has its own Docker Engine, and a release is rolled back with its data. Elsewhere,
containers and traffic are simulated.

  --keep       keep the cluster running until Ctrl-C, and print a link to its dashboard
  --simulate   simulate containers and traffic even if real ones can run, and install nothing
  --no-build   use the programs of the last "npm run build"
`;

const OPTIONS = ['--keep', '--simulate', '--no-build'];
const BUILD_TIMEOUT_MS = 30 * 60_000;

/** Undefined if the demo runs real containers. */
async function simulationNotice(args: readonly string[]): Promise<string | undefined> {
  const obstacle = args.includes('--simulate') ? 'You gave --simulate.' : await probeMachine();
  return (
    obstacle &&
    `Containers and traffic are simulated; the managers, Raft and swarmctl are real. ${obstacle} ` +
      'For real containers, run "npm run demo" as root on a Debian machine or VM.'
  );
}

async function startLoopbackCluster(): Promise<DemoCluster> {
  // It brings the whole worker, which takes seconds to load from source.
  const { LoopbackCluster } = await import('./loopback-cluster.ts');
  return await LoopbackCluster.start();
}

async function runDemo(notice: string | undefined, keeps: boolean): Promise<void> {
  // The listeners stay, because npm passes on a Ctrl-C that this process has already had from the terminal.
  const interrupt = new AbortController();
  for (const signal of ['SIGINT', 'SIGTERM', 'SIGHUP']) process.on(signal, () => interrupt.abort());
  process.stdout.on('error', () => interrupt.abort());
  const interrupted = once(interrupt.signal, 'abort');
  const startedAtMs = performance.now();
  const show = async (demo: Demo): Promise<void> => {
    await demo.show();
    heading(`Done in ${Math.round((performance.now() - startedAtMs) / 1000)} s`);
    if (!keeps) return console.log('Run "npm run demo -- --keep" to keep the cluster running and explore it.');
    await demo.offerAccess();
    if (notice !== undefined) console.log(notice);
    await interrupted;
  };
  let cluster: DemoCluster | undefined;
  try {
    cluster = await (notice === undefined ? RealCluster.start() : startLoopbackCluster());
    if (!interrupt.signal.aborted) await Promise.race([show(new Demo(cluster)), interrupted]);
  } catch (error) {
    // Ctrl-C also ends the command that was running.
    if (!interrupt.signal.aborted) throw error;
  } finally {
    await cluster?.destroy();
    console.log('The cluster was removed.');
  }
}

async function main(args: readonly string[]): Promise<number> {
  if (args.includes('--help') || args.includes('-h')) {
    process.stdout.write(HELP);
    return 0;
  }
  const unknown = args.find((arg) => !OPTIONS.includes(arg));
  if (unknown !== undefined) {
    process.stderr.write(`Unknown argument "${unknown}".\n\n${HELP}`);
    return 2;
  }
  forgetClientSettings();
  const notice = await simulationNotice(args);
  if (notice !== undefined) console.log(notice);
  if (!args.includes('--no-build')) {
    heading('Building Skep, which takes about a minute the first time');
    await mustRunCommand(['sh', '-c', 'npm run --silent build 2>&1'], { timeoutMs: BUILD_TIMEOUT_MS });
  }
  await runDemo(notice, args.includes('--keep'));
  if (notice !== undefined) console.log(notice);
  return 0;
}

try {
  // Without "--" before it, npm takes an option for a setting of its own.
  const takenByNpm = OPTIONS.filter((option) => process.env[`npm_config_${option.slice(2)}`] === 'true');
  if (process.env['npm_config_build'] === '') takenByNpm.push('--no-build');
  process.exitCode = await main([...process.argv.slice(2), ...takenByNpm]);
} catch (error) {
  process.stderr.write(`${error instanceof LabError ? error.message : String((error as Error).stack)}\n`);
  process.exitCode = 1;
}
// An interrupted step may still be waiting for the cluster.
process.stdout.write('', () => process.exit());
