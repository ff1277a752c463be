import { aService } from '@skep/objects/testing';
import { expect, it } from 'vitest';
import { isolateMounts } from './scratch-mounts.ts';

it.each([
  ['empty', '/tablespace', true],
  ['empty', '/var/opt/mssql/log', true],
  ['empty', '/var/log/postgresql', false],
  ['restored', '/tablespace', false],
])('on %s data, the view of a writable folder at %s is read-only: %s', async (data, target, readOnly) => {
  const run = {
    operation: { id: 'op', kind: 'restore', verifies: true, volumes: [], parameters: {} },
    node: () => ({ create() {}, inspect: () => ({ mountpoint: '/layer' }) }),
    runHelper: () => ({ exitCode: 0, stdout: 'directory' }),
    save() {},
  };
  const mounts = [{ type: 'bind', source: '/srv/live', target, readOnly: false }];
  const service = aService({ spec: { task: { container: { mounts } } } });
  expect(await isolateMounts(run, service, data)).toMatchObject([{ type: 'volume', target, readOnly }]);
});
