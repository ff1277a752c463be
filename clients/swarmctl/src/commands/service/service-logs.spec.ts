import type { LogLine, SubscribeLogsResponse } from '@skep/contracts';
import { aNode, anId, aService } from '@skep/objects/testing';
import { afterEach, beforeEach, describe, expect, it } from 'vitest';
import { type CommandOptions, type Outcome, runCommandLine } from '../../../testing/captured-terminal.ts';
import { FakeManager } from '../../../testing/fake-manager.ts';

let manager: FakeManager;

beforeEach(async () => {
  manager = await FakeManager.start();
  manager.nodes[0] = aNode({ id: anId('worker1'), description: { hostname: 'w1' } });
  manager.put(aService({ spec: { annotations: { name: 'web' }, mode: { kind: 'replicated', replicas: 10 } } }).spec);
});

afterEach(async () => {
  await manager.stop();
});

function logs(args: readonly string[], options: CommandOptions = {}): Promise<Outcome> {
  return runCommandLine(['service', 'logs', ...args], { ...options, environment: { SKEP_HOST: manager.address } });
}

/** A piece of what the task in a slot of "web" printed. */
function piece(slot: number, text: string | Uint8Array, overrides: Partial<LogLine> = {}): LogLine {
  return {
    serviceId: anId('web'),
    taskId: anId(`web${slot}v1`),
    nodeId: anId('worker1'),
    timestampMs: 1_000,
    stream: 'stdout',
    data: typeof text === 'string' ? new TextEncoder().encode(text) : text,
    ...overrides,
  };
}

function answer(...lines: readonly LogLine[]): SubscribeLogsResponse {
  return { lines, warning: '' };
}

const id = (slot: number): string => anId(`web${slot}v1`).slice(0, 12);

describe('service logs', () => {
  it('prints whose line it is in one column, and the error output to the error output', async () => {
    manager.logResponses = [
      answer(piece(1, 'one\n'), piece(10, 'ten\n')),
      answer(piece(1, 'bad\n', { stream: 'stderr' })),
    ];
    expect(await logs(['web'])).toEqual({
      code: 0,
      out: `web.1.${id(1)}@w1     | one\nweb.10.${id(10)}@w1    | ten\n`,
      err: `web.1.${id(1)}@w1     | bad\n`,
    });
    expect(manager.logRequests).toEqual([{ services: [anId('web')], tasks: [], follow: false }]);
  });

  it('names a removed task as the archive does', async () => {
    manager.logResponses = [answer(piece(1, 'old\n', { taskId: anId('gone'), taskName: 'web.3' }))];
    expect((await logs(['--no-task-ids', 'web'])).out).toBe('web.3@w1    | old\n');
    expect((await logs(['--no-task-ids', '--no-resolve', 'web'])).out).toContain(`${anId('web')}.3@`);
  });

  it.each([
    { args: ['--raw'], want: 'one\n' },
    { args: ['-t', '--raw'], want: '1970-01-01T00:00:01.000Z one\n' },
    { args: ['--no-task-ids'], want: 'web.1@w1     | one\n' },
    { args: ['--no-trunc'], want: `web.1.${anId('web1v1')}@w1     | one\n` },
    { args: ['--no-resolve', '--no-task-ids'], want: `${anId('web')}.1@${anId('worker1')}     | one\n` },
    { args: ['-t', '--no-task-ids'], want: '1970-01-01T00:00:01.000Z web.1@w1     | one\n' },
  ])('shows with $args what was asked for', async ({ args, want }) => {
    manager.logResponses = [answer(piece(1, 'one\n'))];
    expect((await logs([...args, 'web'])).out).toBe(want);
  });

  it('asks for the last lines, since a time before now, of services and of tasks', async () => {
    await logs(['--tail', '5', '--since', '1m', 'web', anId('web2v1')]);
    await logs(['-n', 'all', '--since', '1970-01-01T00:00:02Z', 'web']);
    expect(manager.logRequests).toEqual([
      { services: [anId('web')], tasks: [anId('web2v1')], follow: false, tail: 5, sinceAtMs: 1_000 },
      { services: [anId('web')], tasks: [], follow: false, sinceAtMs: 2_000 },
    ]);
  });

  it('puts the pieces of a long line together, and characters that were cut', async () => {
    const [first = 0, second = 0] = new TextEncoder().encode('é');
    manager.logResponses = [
      answer(piece(1, new Uint8Array([0x61, first])), piece(1, new Uint8Array([second, 0x0a]))),
      answer(piece(1, 'cut'), piece(2, 'whole\n'), piece(1, 'never ended')),
    ];
    expect((await logs(['--no-task-ids', 'web'])).out).toBe(
      'web.1@w1     | aé\nweb.1@w1     | cut\nweb.2@w1     | whole\nweb.1@w1     | never ended\n',
    );
  });

  it("keeps a long line whole when another task's lines and its own error output come in between", async () => {
    const full = 'x'.repeat(16_384);
    manager.logResponses = [
      answer(piece(1, full), piece(2, 'other\n'), piece(1, 'bad\n', { stream: 'stderr' })),
      { lines: [], warning: 'node w2 is down' },
      answer(piece(1, full), piece(1, 'end\n')),
    ];
    expect((await logs(['--raw', 'web'])).out).toBe(`other\n${full}${full}end\n`);
  });

  it('shows details', async () => {
    manager.logResponses = [answer(piece(1, 'one\n', { details: 'tier=front' }), piece(1, 'two\n', { details: '' }))];
    const { out, err } = await logs(['--details', '--raw', 'web']);
    expect(manager.logRequests[0]?.details).toBe(true);
    expect(out).toBe('tier=front one\ntwo\n');
    expect(err).toBe('');
  });

  it('tells what is missing on the error output', async () => {
    manager.logResponses = [{ lines: [], warning: 'node w2 is down' }];
    expect(await logs(['web'])).toEqual({ code: 0, out: '', err: 'warning: node w2 is down\n' });
  });

  it('names a task that is not there any more by its id', async () => {
    manager.logResponses = [answer(piece(1, 'late\n', { taskId: anId('gone') }))];
    expect((await logs(['web'])).out).toBe(`${anId('gone').slice(0, 12)}@w1    | late\n`);
  });

  it('follows until the user has seen enough', async () => {
    manager.logResponses = [answer(piece(1, 'one\n'))];
    const interrupted = new AbortController();
    const following = logs(['-f', '--raw', 'web'], { interrupted: interrupted.signal });
    await expect.poll(() => manager.logRequests.length).toBe(1);
    interrupted.abort();
    expect((await following).code).toBe(0);
  });

  it.each([
    {
      args: ['nothing'],
      code: 1,
      err: 'No service or task "nothing" was found. List services with "swarmctl service ls".',
    },
    {
      args: ['--tail', '-1', 'web'],
      code: 2,
      err: 'Invalid value "-1" for --tail. Expected "all" or a number of lines.',
    },
    {
      args: ['--since', 'soon', 'web'],
      code: 2,
      err: 'Invalid value "soon" for --since. Expected a timestamp such as',
    },
  ])('refuses $args', async ({ args, code, err }) => {
    const outcome = await logs(args);
    expect(outcome.code).toBe(code);
    expect(outcome.err).toContain(err);
  });
});
