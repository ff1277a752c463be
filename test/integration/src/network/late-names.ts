import { DnsServer } from '@skep/adapter-dns';
import type { Logger } from '@skep/ports';
import { runCommand } from '@skep/testing';

// A program for a network namespace of its own: answers each question for a name as late as an agent does at most, runs
// the programs it is given at the same time, and prints how each of them ended.

/** As long as a new container's first questions may wait; see the worker's ContainerNames. */
const HOLD_MS = 2_000;

const logger: Logger = { debug: () => {}, info: () => {}, warn: () => {}, error: () => {}, child: () => logger };

const server = new DnsServer({
  resolve: async () => {
    await new Promise((resolve) => setTimeout(resolve, HOLD_MS));
    return { kind: 'known', addresses: ['10.0.9.2'] };
  },
  logger,
  ttlSeconds: 1,
});
await server.listenOn(['127.0.0.1']);
const results = await Promise.all(process.argv.slice(2).map((program) => runCommand([program])));
process.stdout.write(JSON.stringify(results.map(({ code, stdout }) => ({ code, stdout }))));
await server.close();
