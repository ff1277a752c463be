import { expect, it } from 'vitest';
import { checkEngineBody, rootAccessOfHostConfig } from './docker-fields.ts';

const bind = { Name: 'local', Options: { type: 'none', o: 'bind', device: '/' } };

it.each([
  [{ Privileged: true }, 'Privileged'],
  [{ PRIVILEGED: true }, 'PRIVILEGED'],
  [{ Binds: ['data:/data', '/:/host'] }, 'Binds[1]'],
  [{ Binds: '/:/host' }, 'Binds'],
  [{ Mounts: [{ Type: 'volume', type: 'bind' }] }, 'Mounts[0].type'],
  [{ Mounts: [{ Type: 'volume', VolumeOptions: { DriverConfig: bind } }] }, 'Mounts[0].VolumeOptions.DriverConfig'],
  [{ MaskedPaths: [] }, 'MaskedPaths'],
  [{ IpcMode: 'host' }, 'IpcMode'],
  [{ SecurityOpt: ['no-new-privileges', 'apparmor=unconfined'] }, 'SecurityOpt[1]'],
  [{ LogConfig: { Type: 'syslog' } }, 'LogConfig'],
  [{ constructor: 1 }, 'constructor'],
])('refuses the host settings %j', (HostConfig, path) => {
  expect(checkEngineBody('container', { Image: 'web', HostConfig }).refused).toEqual([`HostConfig.${path}`]);
});

it("refuses a task's labels", () => {
  const { refused } = checkEngineBody('container', { Labels: { 'com.docker.swarm.task.id': 'a', own: 'b' } });
  expect(refused).toEqual(['Labels']);
});

it('drops empty fields that could override a checked one', () => {
  const given = { Image: 'web', image: '', hostconfig: null, HostConfig: { Memory: 1, capadd: [], PRIVILEGED: false } };
  expect(checkEngineBody('container', given)).toEqual({
    body: { Image: 'web', HostConfig: { Memory: 1 } },
    refused: [],
  });
});

it("finds no root in an engine's defaults, which a request could not set", () => {
  const defaults = {
    ...{ CgroupnsMode: 'host', Runtime: 'runc', MaskedPaths: ['/proc/kcore'], ReadonlyPaths: ['/proc/sys'] },
    ...{ LogConfig: { Type: 'syslog', Config: {} }, FieldOfANewerEngine: 1 },
  };
  expect(rootAccessOfHostConfig(defaults)).toEqual([]);
  expect(checkEngineBody('container', { HostConfig: defaults }).refused).toHaveLength(6);
});
