import { STACK_LABEL } from '@skep/objects';
import { aService } from '@skep/objects/testing';
import { afterEach, beforeEach, describe, expect, it } from 'vitest';
import { runCommandLine } from '../../../testing/captured-terminal.ts';
import { FakeManager } from '../../../testing/fake-manager.ts';

let manager;
const add = (name, stack) => {
  manager.put(aService({ spec: { annotations: { name, labels: { [STACK_LABEL]: stack } } } }).spec);
  return manager.service(name).id;
};
const logs = (args, interrupted) =>
  runCommandLine(['stack', 'logs', ...args], {
    environment: { SKEP_HOST: manager.address, COMPOSE_PROJECT_NAME: 'shop' },
    interrupted,
  });

beforeEach(async () => {
  manager = await FakeManager.start();
});
afterEach(() => manager.stop());

describe('stack logs', () => {
  it("asks for the stack's services in one stream", async () => {
    const services = [add('web', 'shop'), add('db', 'shop')];
    add('other', 'blog');
    expect((await logs(['-n', '5'])).code).toBe(0);
    expect(manager.logRequests).toEqual([{ services, tasks: [], follow: false, tail: 5, skipReplaced: true }]);
  });

  it('follows a service that appears later from its first line', async () => {
    add('web', 'shop');
    const user = new AbortController();
    const outcome = logs(['-f', '-n', '5'], user.signal);
    await expect.poll(() => manager.logRequests).toHaveLength(1);
    const services = [add('db', 'shop')];
    await expect.poll(() => manager.logRequests[1]).toEqual({ services, tasks: [], follow: true });
    user.abort();
    expect(await outcome).toEqual({ code: 0, out: '', err: '' });
  });
});
