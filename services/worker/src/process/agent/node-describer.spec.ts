import { EngineError } from '@skep/ports';
import { FakeEngine } from '@skep/testing';
import { describe, expect, it } from 'vitest';
import { NodeDescriber } from './node-describer.ts';

const logger = { debug: () => {}, info: () => {}, warn: () => {}, error: () => {}, child: () => logger };
const { signal } = new AbortController();
const machine = { genericResources: [], sysctl: async () => undefined, logger };

describe('a node', () => {
  it('is what its engine says, under its own name', async () => {
    const describer = new NodeDescriber({ engine: new FakeEngine(), hostname: 'alpha', ...machine });
    const node = await describer.describe(signal);
    expect([node.hostname, node.engine.version, node.engine.problem]).toEqual(['alpha', '0.0.0', undefined]);
  });

  it.each([
    [{ 'kernel/pid_max': '4194304', 'kernel/threads-max': '127217' }, 127_217],
    [{ 'kernel/pid_max': '32768', 'kernel/threads-max': '127217' }, 32_768],
    [{}, 0],
  ])('has as many processes to give as its kernel allows: %o', async (parameters: Record<string, string>, want) => {
    const sysctl = async (path: string) => parameters[path];
    const describer = new NodeDescriber({ engine: new FakeEngine(), hostname: '', ...machine, sysctl });
    expect((await describer.describe(signal)).resources.pids).toBe(want);
  });

  it('is what its engine last said while that does not answer, with the reason, until it answers again', async () => {
    const engine = new FakeEngine();
    const describer = new NodeDescriber({ engine, hostname: '', ...machine });
    const before = await describer.describe(signal);
    engine.becomeUnavailable();
    expect(await describer.describe(signal)).toEqual({
      ...before,
      engine: { ...before.engine, problem: 'cannot reach the container engine' },
    });
    engine.comeBack();
    expect(await describer.describe(signal)).toEqual(before);
  });

  it('has no name for templates before its engine has answered, and then the right one', async () => {
    const engine = new FakeEngine();
    const describer = new NodeDescriber({ engine, hostname: '', ...machine });
    engine.becomeUnavailable();
    await describer.describe(signal);
    await expect(describer.ensure(signal)).rejects.toMatchObject({ code: 'unavailable', retry: 'temporary' });
    engine.comeBack();
    expect((await describer.ensure(signal)).hostname).toBe('fake');
    engine.becomeUnavailable();
    expect((await describer.ensure(signal)).hostname).toBe('fake');
  });

  it('has nothing to give while its engine has never answered', async () => {
    const engine = new FakeEngine();
    engine.failNext('describe', new EngineError('failed', 'cannot describe the engine: status 500', 'terminal'));
    const node = await new NodeDescriber({ engine, hostname: 'alpha', ...machine }).describe(signal);
    expect(node.engine.problem).toContain('status 500');
    expect([node.hostname, node.resources.nanoCpus]).toEqual(['alpha', 0]);
  });
});
