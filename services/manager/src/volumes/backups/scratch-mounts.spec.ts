import { aService } from '@skep/objects/testing';
import { expect, it } from 'vitest';
import { isolateMounts } from './scratch-mounts.ts';

it.each([
  ['preparing', '/tablespace', true],
  ['preparing', '/var/opt/mssql/log', true],
  ['preparing', '/var/log/postgresql', false],
  ['checking', '/tablespace', false],
])('in the phase %s, the view of a writable folder at %s is read-only: %s', async (phase, target, readOnly) => {
  const run = {
    operation: { id: 'op', kind: 'restore', verifies: true, phase, volumes: [], parameters: {} },
    node: () => ({ create() {}, inspect: () => ({ mountpoint: '/layer' }) }),
    runHelper: () => ({ exitCode: 0, stdout: 'directory' }),
    save() {},
  };
  const mounts = [{ type: 'bind', source: '/srv/live', target, readOnly: false }];
  const service = aService({ spec: { task: { container: { mounts } } } });
  expect(await isolateMounts(run, service)).toMatchObject([{ type: 'volume', target, readOnly }]);
});
