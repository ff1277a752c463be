import type { Service, UpdateState } from '@skep/contracts';
import { differenceOf, emptyServiceSpec } from '@skep/objects';
import { RpcError } from '@skep/ports';
import { afterEach, beforeEach, describe, expect, it } from 'vitest';
import { runCommandLine } from '../../../testing/captured-terminal.ts';
import { FakeManager } from '../../../testing/fake-manager.ts';

let manager: FakeManager;
const run = (...args: readonly string[]) => runCommandLine(['--host', manager.address, ...args]);

beforeEach(async () => {
  manager = await FakeManager.start();
});
afterEach(() => manager.stop());

/** Puts a service that has had two versions, with its update in this state. */
function putService(state: UpdateState, message = ''): Service {
  const before = manager.put(emptyServiceSpec('web', 'web:1'));
  const service = manager.put(emptyServiceSpec('web', 'web:2'), before);
  const changes = differenceOf(service.spec, before.spec);
  const former = [{ version: 1, changes, specVersion: 1, sinceAtMs: 1_000 }];
  const changed: Service = {
    ...service,
    history: { version: 2, sinceAtMs: 2_000, former },
    updateStatus: { state, startedAtMs: 2_000, message },
  };
  manager.services.set(service.id, changed);
  return changed;
}

describe('service history', () => {
  it('lists the versions with what each changed, the present one first', async () => {
    putService('completed');
    const { out, code } = await run('service', 'history', 'web');
    expect(code).toBe(0);
    expect(out).toMatch(/^VERSION +SINCE +UPDATE +CHANGED\n2 \* .*completed +image web:1 -> web:2\n1 .* created\n$/);
    expect((await run('service', 'history', '-q', 'web')).out).toBe('2\n1\n');
    const json = JSON.parse((await run('service', 'history', '--format', 'json', 'web')).out) as unknown;
    expect(json).toMatchObject([{ version: 2, isPresent: true, changes: 'image web:1 -> web:2' }, { version: 1 }]);
  });
});

describe('service rollback', () => {
  it('asks for the version that was named, and counts its completion as success', async () => {
    const service = putService('rollback-started');
    const asked: unknown[] = [];
    const rollBackService: NonNullable<FakeManager['operations']['rollBackService']> = async (request) => {
      asked.push(request);
      const rolled = { ...service, history: { version: 3, sinceAtMs: 3_000, rolledBackTo: 1, former: [] } };
      manager.services.set(service.id, { ...rolled, updateStatus: { ...status, state: 'rollback-completed' } });
      return { service: rolled };
    };
    manager.operations = { rollBackService };
    const status = { startedAtMs: 2_000, message: '' };
    const { out, err, code } = await run('service', 'rollback', '--to', '1', 'web');
    expect({ out, code }).toEqual({ out: 'web: rolling back to version 1\n', code: 0 });
    expect(err).toContain('converged');
    expect(asked).toEqual([{ reference: 'web', toVersion: 1 }]);
  });

  it('wants a number', async () => {
    expect(await run('service', 'rollback', '--to', 'last', 'web')).toMatchObject({
      code: 2,
      err: expect.stringContaining('Expected a version number') as unknown,
    });
  });
});

describe('service update of an update', () => {
  it.each(['pause', 'resume', 'abort', 'promote'] as const)('--%s steers it', async (steering) => {
    const service = putService('updating');
    const asked: unknown[] = [];
    manager.operations = {
      steerUpdate: async (request) => {
        asked.push(request);
        return { service };
      },
    };
    expect((await run('service', 'update', '--detach', `--${steering}`, 'web')).code).toBe(0);
    expect(asked).toEqual([{ reference: 'web', steering }]);
  });

  it('takes no other change along', async () => {
    const { code, err } = await run('service', 'update', '--pause', '--image', 'web:3', 'web');
    expect(code).toBe(2);
    expect(err).toContain('--pause cannot be combined with --image');
    expect((await run('service', 'update', '--pause', '--resume', 'web')).code).toBe(2);
  });

  it('shows what the manager refuses', async () => {
    manager.operations = {
      steerUpdate: async () => {
        throw new RpcError('failed-precondition', 'The update of service web is done.');
      },
    };
    expect(await run('service', 'update', '--promote', 'web')).toMatchObject({
      code: 1,
      err: expect.stringContaining('The update of service web is done.') as unknown,
    });
  });
});

describe('an update with canaries', () => {
  it('is a success once they run, and says how to go on', async () => {
    putService('completed');
    const done = run('service', 'update', '--update-canary', '1', '--image', 'web:3', 'web');
    await expect.poll(() => manager.service('web').specVersion).toBe(3);
    const service = manager.service('web');
    manager.services.set(service.id, { ...service, updateStatus: { state: 'canary', startedAtMs: 5, message: '' } });
    const { code, err } = await done;
    expect(code).toBe(0);
    expect(err).toContain('Continue with "swarmctl service update --promote web"');
    expect(service.spec.update?.canary).toBe(1);
  });
});
