import { createServer } from 'node:net';
import { createInterface } from 'node:readline';
import { parseArgs } from 'node:util';
import { DockerEngine } from '@skep/adapter-docker';
import type { NetworkState, Task } from '@skep/contracts';
import { TASK_ID_LABEL } from '@skep/objects';
import type { Clock, Logger } from '@skep/ports';
// The one import of a process: this program is its data plane without the rest around it.

import { KernelNetworkAgent, kernelTools } from '@skep/worker/network';

// The network agent alone as a process of a lab host, told what to do over a unix socket: one JSON request a line.
// It does for a task what a worker does, without the manager's say.

export type AgentRequest =
  | { readonly do: 'apply'; readonly state: NetworkState }
  | { readonly do: 'start'; readonly task: Task }
  | { readonly do: 'stop'; readonly taskId: string }
  /** Ends the task's program as a worker does, which has yet to hear that it has ended. */
  | { readonly do: 'signal'; readonly taskId: string }
  | { readonly do: 'conflicts' }
  | { readonly do: 'findings' }
  | { readonly do: 'faults' }
  | { readonly do: 'resynchronise' }
  /** How often each kind of drift was found so far. */
  | { readonly do: 'drift' }
  | { readonly do: 'remove-all' };

export type AgentReply =
  | { readonly ok: true; readonly value?: unknown }
  | { readonly ok: false; readonly error: string };

const STOP_GRACE_MS = 5_000;

const clock: Clock = {
  monotonicMs: () => performance.now(),
  wallTimeMs: () => Date.now(),
  sleep: (durationMs, signal) =>
    new Promise((resolve) => {
      if (signal.aborted) return resolve();
      const done = (): void => {
        clearTimeout(timer);
        signal.removeEventListener('abort', done);
        resolve();
      };
      const timer = setTimeout(done, durationMs);
      signal.addEventListener('abort', done);
    }),
};

const logger: Logger = {
  debug: (event, fields) => log('debug', event, fields),
  info: (event, fields) => log('info', event, fields),
  warn: (event, fields) => log('warn', event, fields),
  error: (event, fields) => log('error', event, fields),
  child: () => logger,
};

function log(level: string, event: string, fields: unknown): void {
  process.stdout.write(`${new Date().toISOString()} ${level} ${event} ${JSON.stringify(fields ?? {})}\n`);
}

const { values } = parseArgs({
  options: {
    address: { type: 'string', default: '' },
    engine: { type: 'string', default: '' },
    directory: { type: 'string', default: '' },
    socket: { type: 'string', default: '' },
    'look-period-ms': { type: 'string' },
  },
});

const stopping = new AbortController();
const engine = new DockerEngine({ socketPath: values.engine, clock });
const drift: Record<string, number> = {};
const resyncPeriodMs = values['look-period-ms'];
const agent = new KernelNetworkAgent(
  {
    ...kernelTools(logger),
    engine,
    clock,
    logger,
    onDrift: (what) => {
      drift[what] = (drift[what] ?? 0) + 1;
    },
  },
  {
    nodeAddress: values.address,
    directory: values.directory,
    ...(resyncPeriodMs === undefined ? {} : { resyncPeriodMs: Number(resyncPeriodMs) }),
  },
);
const acknowledged = new Map<number, () => void>();
agent.onAcknowledge((version) => acknowledged.get(version)?.());
const running = agent.run(stopping.signal);

async function carryOut(request: AgentRequest): Promise<unknown> {
  const { signal } = stopping;
  switch (request.do) {
    case 'apply': {
      const done = Promise.withResolvers<void>();
      acknowledged.set(request.state.version, done.resolve);
      agent.applyState(request.state);
      return done.promise;
    }
    case 'start':
      return startTask(request.task, AbortSignal.any([signal, AbortSignal.timeout(20_000)]));
    case 'stop': {
      agent.taskStopped(request.taskId);
      for (const container of await engine.listContainers({ name: TASK_ID_LABEL, value: request.taskId }, signal)) {
        await engine.killContainer(container.id, signal);
        await engine.removeContainer(container.id, signal);
      }
      return undefined;
    }
    case 'signal':
      return signalTask(request.taskId, signal);
    case 'resynchronise':
      return agent.resynchronise();
    case 'drift':
      return drift;
    case 'conflicts':
      return agent.portConflicts;
    case 'faults':
      return agent.status.faults;
    case 'findings':
      return agent.publishFindings;
    case 'remove-all':
      stopping.abort();
      await running;
      return agent.removeAll(new AbortController().signal);
  }
}

async function startTask(task: Task, signal: AbortSignal): Promise<unknown> {
  const { networks, resolvConf } = await agent.prepareTask(task, signal);
  const hostPorts = await agent.planHostPorts(task, signal);
  if (hostPorts.kind === 'refused') throw new Error(hostPorts.reason);
  const held = await agent.findHostPortConflict(task, signal);
  if (held !== undefined) throw new Error(held);
  const id = await engine.createContainer(
    {
      name: `${task.serviceName}.${task.slot}.${task.id}`,
      spec: task.spec.container,
      labels: { [TASK_ID_LABEL]: task.id },
      env: [],
      networks,
      resolvConf,
      hostPorts: hostPorts.ports,
    },
    signal,
  );
  await engine.startContainer(id, signal);
  const inspection = await engine.inspectContainer(id, signal);
  if (inspection === undefined) throw new Error(`the container of task ${task.id} is gone`);
  await agent.taskStarted(task, inspection, signal);
  return inspection;
}

async function signalTask(taskId: string, signal: AbortSignal): Promise<void> {
  for (const container of await engine.listContainers({ name: TASK_ID_LABEL, value: taskId }, signal)) {
    await agent.settle(taskId, container, signal);
    await engine.stopContainer(container.id, STOP_GRACE_MS, signal);
  }
}

async function replyTo(line: string): Promise<AgentReply> {
  try {
    const value = await carryOut(JSON.parse(line) as AgentRequest);
    return { ok: true, ...(value === undefined ? {} : { value }) };
  } catch (error) {
    return { ok: false, error: error instanceof Error ? `${error.name}: ${error.message}` : String(error) };
  }
}

const server = createServer((connection) => {
  createInterface({ input: connection }).on('line', (line) => {
    void replyTo(line).then((reply) => connection.write(`${JSON.stringify(reply)}\n`));
  });
});
server.listen(values.socket);

process.once('SIGTERM', () => {
  stopping.abort();
  void running.finally(() => process.exit(0));
});
