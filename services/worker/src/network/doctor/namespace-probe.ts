import type { CommandRunner } from '@skep/ports';
import type { ProbeOutcome } from './container-probe-plan.ts';

/** Added to the probe's timeout, to allow for starting a process on a busy node. */
const START_MARGIN_MS = 3_000;

export interface NamespaceProbeRequest {
  readonly addresses: readonly string[];
  /** A TCP port that nothing is expected to listen on. */
  readonly port: number;
  readonly lookup: { readonly name: string; readonly server: string } | undefined;
  readonly timeoutMs: number;
}

/**
 * Opens connections and resolves a name from inside a process's network namespace. Node.js cannot enter a namespace, so
 * a second Node.js process is started with nsenter. No program from the container is run.
 */
export async function probeFromNamespace(
  commands: CommandRunner,
  pid: number,
  request: NamespaceProbeRequest,
  signal: AbortSignal,
): Promise<ProbeOutcome> {
  const script = `(${probe.toString()})(${JSON.stringify(request)})`;
  const options = { input: script, timeoutMs: request.timeoutMs + START_MARGIN_MS, signal };
  const { code, stdout, stderr } = await commands.run(['nsenter', '-t', String(pid), '-n', process.execPath], options);
  if (code !== 0) throw new Error(stderr.trim().slice(0, 300) || `the probe exited with code ${code}`);
  return JSON.parse(stdout) as ProbeOutcome;
}

/** Runs from its source text in the other process, so it must refer to nothing outside itself. */
async function probe({ addresses, port, lookup, timeoutMs }: NamespaceProbeRequest): Promise<void> {
  const { createConnection } = process.getBuiltinModule('node:net');
  const { Resolver } = process.getBuiltinModule('node:dns/promises');
  const answered: string[] = [];
  let nameError = lookup === undefined ? '' : `${lookup.server} does not answer`;
  const attempts = addresses.map(
    (host) =>
      new Promise<void>((resolve) => {
        const end = (error?: NodeJS.ErrnoException): void => {
          if (error === undefined || error.code === 'ECONNREFUSED') answered.push(host);
          resolve();
        };
        createConnection({ host, port }, end).on('error', end);
      }),
  );
  if (lookup !== undefined) {
    const resolver = new Resolver({ timeout: 500 });
    resolver.setServers([lookup.server]);
    const note = (text: string): void => {
      nameError = text;
    };
    attempts.push(
      resolver.resolve4(lookup.name).then(
        () => note(''),
        (error: NodeJS.ErrnoException) => note(`the query to ${lookup.server} failed with ${error.code}`),
      ),
    );
  }
  await Promise.race([Promise.all(attempts), new Promise((resolve) => setTimeout(resolve, timeoutMs))]);
  process.stdout.write(JSON.stringify({ answered, nameError }), () => process.exit(0));
}
