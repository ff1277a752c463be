import { expect, it, onTestFinished, vi } from 'vitest';
import { runCommandLine } from '../../testing/captured-terminal.ts';
import { FakeManager } from '../../testing/fake-manager.ts';

it.each(['init', 'join --token t 192.0.2.1'])('"%s" changes nothing where the rules do not load', async (line) => {
  const manager = await FakeManager.start();
  onTestFinished(() => manager.stop());
  await manager.listenAsWorker();
  const change = vi.fn();
  const status = { process: 'worker', nodeId: '', clusterId: '', version: '9.9.9' };
  manager.localNode = {
    init: change,
    join: change,
    getLocalStatus: async ({ checkMachine }) => ({
      ...status,
      ...(checkMachine && { machineProblems: 'nft said no' }),
    }),
  };
  const { code, err } = await runCommandLine(line.split(' '), { environment: { SKEP_HOST: manager.address } });
  expect([code, change.mock.calls]).toEqual([1, []]);
  expect(err).toContain('nft said no');
});
