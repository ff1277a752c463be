import { writeFile } from 'node:fs/promises';
import { problemFileBeside } from '@skep/base';
import { expect, it, onTestFinished } from 'vitest';
import { runCommandLine } from '../../testing/captured-terminal.ts';
import { FakeManager } from '../../testing/fake-manager.ts';

it.each([
  [{}, '', 'swarmctl init'],
  [{ unusedState: 'Restore node.json.' }, '', 'Restore node.json.'],
  [{ nodeId: 'm', role: 'manager' }, '', 'systemctl start skep-manager'],
  [{ nodeId: 'm', role: 'manager' }, 'Its disk is full.', 'Its disk is full.'],
  [undefined, '', 'systemctl status'],
])(
  'without a manager, beside the worker %j and the problem "%s", status says "%s"',
  async (worker, problem, advice) => {
    const manager = await FakeManager.start();
    onTestFinished(() => manager.stop());
    const status = { process: 'worker', nodeId: '', clusterId: '', version: '9.9.9', ...worker };
    manager.localNode = { getLocalStatus: async () => status };
    if (worker !== undefined) await manager.listenAsWorker();
    const socketPath = manager.address.replace('unix://', '');
    await manager.removeSockets();
    if (problem !== '') await writeFile(problemFileBeside(socketPath), problem);
    const { code, err } = await runCommandLine(['status'], { environment: { SKEP_HOST: manager.address } });
    expect({ code, err }).toEqual({ code: 4, err: expect.stringContaining(advice) });
    expect(err.includes('swarmctl init')).toBe(advice === 'swarmctl init');
  },
);
