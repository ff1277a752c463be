import type { ControlMethods, WatchRequest, WatchResponse } from '@skep/contracts';
import { aNode, anId, aService, aTask } from '@skep/objects/testing';
import { RpcError, type RpcHandlers } from '@skep/ports';
import { afterEach, beforeEach, describe, expect, it } from 'vitest';
import { type CommandOptions, type Outcome, runCommandLine } from '../../testing/captured-terminal.ts';
import { FakeManager } from '../../testing/fake-manager.ts';

let manager: FakeManager;
let requests: WatchRequest[];

const web = aService({ id: anId('web'), spec: { annotations: { name: 'web' } } });
const task = aTask({ id: anId('web1'), serviceName: 'web', slot: 1, status: { state: 'running' } });
const created: WatchResponse = {
  versionIndex: 12,
  events: [
    { action: 'created', object: { kind: 'service', object: web } },
    { action: 'updated', object: { kind: 'task', object: task } },
  ],
};

/** Each call of watch is answered with the next of these; the last one stays open. */
function answerWith(...answers: readonly (readonly (WatchResponse | RpcError)[])[]): void {
  const watch: RpcHandlers<ControlMethods>['watch'] = async (request, { signal }, out) => {
    requests.push(request);
    for (const response of answers[requests.length - 1] ?? []) {
      if (response instanceof RpcError) throw response;
      await out.write(response);
    }
    await new Promise<void>((resolve) => signal.addEventListener('abort', () => resolve()));
  };
  manager.operations = { watch };
}

beforeEach(async () => {
  manager = await FakeManager.start();
  requests = [];
  manager.nodes[0] = aNode({ id: anId('worker1'), description: { hostname: 'w1' } });
  manager.put(web.spec);
});

afterEach(async () => {
  await manager.stop();
});

/** Watches until `done`, then presses Ctrl-C. */
async function events(args: readonly string[], done: (out: string) => boolean): Promise<Outcome> {
  const interrupted = new AbortController();
  let shown = '';
  const options: CommandOptions = {
    environment: { SKEP_HOST: manager.address },
    interrupted: interrupted.signal,
    onOutput: ({ out }) => (shown = out),
  };
  const running = runCommandLine(['events', ...args], options);
  await expect.poll(() => done(shown)).toBe(true);
  interrupted.abort();
  return running;
}

const opening: WatchResponse = { versionIndex: 10, events: [] };

describe('events', () => {
  it('shows a line for each change until the user has seen enough', async () => {
    answerWith([opening, created]);
    const { code, out } = await events([], (shown) => shown.includes('running'));
    expect(code).toBe(0);
    expect(out).toBe(
      `12          created   service   ${web.id}  web\n12          updated   task      ${task.id}  web.1 running\n`,
    );
  });

  it('shows each change as an object in full', async () => {
    answerWith([created]);
    const { out } = await events(['--format', 'json'], (shown) => shown.includes('running'));
    const [first] = out.split('\n').map((line) => JSON.parse(line || '{}') as unknown);
    expect(first).toEqual({ version: 12, action: 'created', kind: 'service', object: web });
  });

  it('asks for what is wanted, services and nodes by their ids', async () => {
    answerWith([opening]);
    const filters = ['kind=task', 'kind=node', 'name=web', 'label=a=b=c', 'label=d', 'service=web', 'node=w1', 'id=x'];
    await events([...filters.flatMap((filter) => ['--filter', filter]), '--since', '7'], () => requests.length === 1);
    expect(requests).toEqual([
      {
        kinds: ['task', 'node'],
        ids: ['x'],
        names: ['web'],
        labels: { a: 'b=c', d: '' },
        serviceId: web.id,
        nodeId: anId('worker1'),
        sinceVersion: 7,
      },
    ]);
  });

  it('goes on behind what it has shown when the manager is lost', async () => {
    answerWith([opening, created, new RpcError('unavailable', 'The server is stopping.')], [opening]);
    const { code, err } = await events([], () => requests.length === 2);
    expect(requests[1]?.sinceVersion).toBe(12);
    expect(err).toBe('warning: The server is stopping. Resuming after version 12.\n');
    expect(code).toBe(0);
  });

  it('shows a transaction that comes in parts once, also when the manager is lost between them', async () => {
    const [first, second] = created.events.map((event) => ({ versionIndex: 12, events: [event] }));
    if (first === undefined || second === undefined) throw new Error('two changes are wanted');
    const part = { ...first, continues: true };
    answerWith([opening, part, new RpcError('unavailable', 'Stopping.')], [opening, part, second]);
    const { out } = await events([], (shown) => shown.includes('running'));
    expect(requests[1]?.sinceVersion).toBe(10);
    expect(out.trimEnd().split('\n')).toHaveLength(2);
  });

  it('ends when what follows is no longer held', async () => {
    const tooSlow = new RpcError('out-of-range', 'It read too slowly. Watch from now on, then list again.');
    answerWith([opening, tooSlow]);
    const outcome = await runCommandLine(['events'], { environment: { SKEP_HOST: manager.address } });
    expect(outcome).toMatchObject({ code: 1, err: `${tooSlow.message}\n` });
  });

  it.each([
    { args: ['--filter', 'colour=red'], err: 'Invalid value "colour=red" for --filter. Expected kind=, id=, name=' },
    { args: ['--filter', 'kind=gadget'], err: 'Expected kind= followed by one of node, service, task' },
    { args: ['--since', 'now'], err: 'Invalid value "now" for --since. Expected an event version' },
    { args: ['--format', 'yaml'], err: 'Invalid value "yaml" for --format' },
    {
      args: ['--filter', 'node=a', '--filter', 'node=b'],
      err: '--filter node= was specified 2 times. Specify it only once.',
    },
  ])('refuses $args', async ({ args, err }) => {
    const outcome = await runCommandLine(['events', ...args], { environment: { SKEP_HOST: manager.address } });
    expect(outcome.code).toBe(2);
    expect(outcome.err).toContain(err);
  });
});

describe('events --since a duration', () => {
  it.each([
    [{ completeSinceAtMs: 31_000 }, /^$/],
    [{ completeSinceAtMs: 40_000 }, /retained events, which start at 1970-01-01T00:00:40/],
  ])('asks for that time, and warns of what is missing: %j', async (marks, warning) => {
    answerWith([{ ...opening, ...marks }, created]);
    const { err } = await events(['--since', '30s'], (shown) => shown.includes('running'));
    expect(requests[0]?.sinceAtMs).toBe(31_000);
    expect(err).toMatch(warning);
  });
});
