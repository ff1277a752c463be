import { RpcError } from '@skep/ports';
import { afterEach, beforeEach, describe, expect, it } from 'vitest';
import { runCommandLine } from '../../testing/captured-terminal.ts';
import { FakeManager } from '../../testing/fake-manager.ts';

const FILE = `
name: web
image: app
depends_on: { migrate: { condition: completed } }
---
name: front
image: app
depends_on: { web: { condition: started } }
---
name: migrate
image: app
deploy: { restart_policy: { condition: none } }
`;
const container = { containerId: 'c1' };
const FAILED = { desiredState: 'shutdown', status: { state: 'failed', error: 'exit 1', container } };
const held = (name) => ({
  desiredState: 'ready',
  status: { state: 'ready' },
  holdReason: `dependency: waiting for service ${name} to start`,
});

let manager;
beforeEach(async () => {
  manager = await FakeManager.start();
});
afterEach(() => manager.stop());

/** Applies the file without a time limit. `tasksOf` gives the state of each service's task at every look. */
async function apply(tasksOf, options = {}) {
  const run = (line) =>
    runCommandLine(line.split(' '), { input: FILE, environment: { SKEP_HOST: manager.address }, ...options });
  await run('apply -df -');
  manager.onJudge = () => {
    const states = tasksOf();
    manager.tasks = manager.tasks.map((task) => {
      const state = states[manager.services.get(task.serviceId).spec.annotations.name];
      return { ...task, ...state, status: { ...task.status, ...state?.status } };
    });
  };
  return run('apply -q --timeout 0 -f -');
}

describe('a failed deploy', () => {
  it('names the cause first, with its log, and does not wait for its dependents', async () => {
    const texts = Array.from({ length: 12 }, (_, at) => `line ${at}\u001b[2J\n`);
    const line = { serviceId: '', taskId: '', nodeId: '', timestampMs: 1, stream: 'stderr' };
    manager.logResponses = [{ lines: texts.map((text) => ({ ...line, data: Buffer.from(text) })), warning: '' }];
    const { code, err } = await apply(() => ({ migrate: FAILED, web: held('migrate'), front: held('web') }));
    expect(code).toBe(3);
    expect(err.trimEnd().split('\n')).toEqual([
      expect.stringMatching(/^Service migrate .* condition is none; .*exit 1\. The task is not restarted\./),
      expect.stringMatching(/^Last log lines of migrate\.1:$/),
      ...texts.slice(2).map((_, at) => `  | line ${at + 2}\\u001b[2J`),
      expect.stringMatching(/^For the whole log, run "swarmctl service logs \S+"\.$/),
      'Service web has not converged: it waits for service migrate.',
      'Service front has not converged: it waits for service web.',
    ]);
  });

  it('waits for a migration to end, and omits a log that cannot be read', async () => {
    manager.logResponses = {
      [Symbol.iterator]() {
        throw new RpcError('permission-denied', 'No logs for you.');
      },
    };
    let looks = 0;
    const { err } = await apply(() => ({ web: held('migrate'), ...((looks += 1) > 5 && { migrate: FAILED }) }));
    expect(err).toMatch(/^Service migrate [^\n]*\nService web has not converged: it waits for service migrate\.\n$/);
  });

  it('does not promise another attempt when they are used up', async () => {
    const { err } = await apply(() => ({
      migrate: { desiredState: 'shutdown', status: { state: 'complete' } },
      web: { ...FAILED, holdReason: 'max-attempts: the limit' },
    }));
    expect(err).toMatch(/^Service web .* has used up its restart attempts.* The task is not restarted\.[^\n]*\n$/);
  });
});

it('takes a one-shot service that a rollback restored for completed, although it has no task', async () => {
  const run = (line) => runCommandLine(line.split(' '), { environment: { SKEP_HOST: manager.address } });
  manager.extraStatus = { completed: true };
  manager.onJudge = () => {
    manager.tasks = [];
    const once = manager.service('once');
    manager.services.set(once.id, { ...once, skippedSpecVersion: 1 });
  };
  expect(await run('service create --name once --restart-condition none app')).toMatchObject({
    code: 0,
    err: expect.stringMatching(/once: completed\n$/),
  });
  expect((await run('why once')).out).toBe('once: completed.\n');
});
