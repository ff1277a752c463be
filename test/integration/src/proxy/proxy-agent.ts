// A node's proxy without the rest of the worker, as a process on a lab host. It opens sockets for its parent.
import { once } from 'node:events';
import { connect, createServer, type Server, type Socket } from 'node:net';
import { IprouteHost, ProcessCommandRunner } from '@skep/adapter-iproute';
import { createMetricsRegistry } from '@skep/adapter-prometheus';
import { PinoLogger, SystemClock } from '@skep/adapter-system';
import { createNodeProxy } from '@skep/worker/proxy';

export type Plan = Parameters<ReturnType<typeof createNodeProxy>['apply']>[0];

export type AgentRequest =
  | { readonly do: 'apply'; readonly plan: Plan }
  | { readonly do: 'draining' | 'problem' | 'metrics' | 'traffic' }
  | { readonly do: 'probe'; readonly probes: Parameters<ReturnType<typeof createNodeProxy>['probe']>[0] }
  | { readonly do: 'listen'; readonly host: string; readonly port: number }
  | { readonly do: 'connect'; readonly host: string; readonly port: number; readonly from?: string | undefined };

const [directory] = process.argv.slice(2);
const commands = new ProcessCommandRunner();
const registry = createMetricsRegistry('worker');
const samples: unknown[] = [];
const proxy = createNodeProxy({
  stateDirectory: `${directory}/keys`,
  runDirectory: `${directory}/run`,
  host: new IprouteHost(commands),
  commands,
  clock: new SystemClock(),
  logger: new PinoLogger({ level: 'debug', fields: {} }),
  registry,
  onTraffic: (report) => samples.push(...report.samples),
  signal: new AbortController().signal,
});

async function answer(request: AgentRequest): Promise<{ value?: unknown; handle?: Server | Socket }> {
  switch (request.do) {
    case 'apply':
      await proxy.apply(request.plan);
      return { value: proxy.problem };
    case 'problem':
      return { value: proxy.problem };
    case 'draining':
      return { value: [...(await proxy.drainingBackends())] };
    case 'probe':
      return { value: await proxy.probe(request.probes) };
    case 'metrics':
      return { value: await registry.metrics() };
    case 'traffic':
      return { value: samples };
    case 'listen': {
      const handle = createServer().listen(request.port, request.host);
      await once(handle, 'listening');
      return { handle };
    }
    case 'connect': {
      const { host, port, from } = request;
      // Paused, or this process could read the first answer before it has closed its copy.
      const handle = connect({ host, port, ...(from !== undefined && { localAddress: from }) }).pause();
      await once(handle, 'connect');
      return { handle };
    }
  }
}

process.on('message', ({ id, request }: { id: number; request: AgentRequest }) => {
  answer(request).then(
    ({ value, handle }) =>
      process.send?.({ id, value }, handle, {}, () => request.do === 'listen' && handle && close(handle)),
    (error: unknown) => process.send?.({ id, error: String(error) }),
  );
});
process.on('disconnect', () => process.exit());

function close(handle: Server | Socket): void {
  if ('close' in handle) handle.close();
}
