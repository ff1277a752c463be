import { anId, aNode, aVolume } from '@skep/objects/testing';
import { RpcError } from '@skep/ports';
import { afterEach, beforeEach, describe, expect, it } from 'vitest';
import { runCommandLine } from '../../../testing/captured-terminal.ts';
import { FakeManager } from '../../../testing/fake-manager.ts';

const copy = (hostname, more) => ({
  name: 'db',
  nodeId: anId(hostname),
  hostname,
  stale: true,
  confirmed: true,
  ...more,
});
const DB = {
  name: 'db',
  state: 'pinned',
  nodeId: anId('w1'),
  hostname: 'w1',
  stack: '',
  driver: 'local',
  driverOptions: {},
  labels: {},
  copies: [copy('w1', { stale: false, sizeBytes: 2048 }), copy('w2', { sizeBytes: 1024, createdAtMs: 1_000 })],
  services: ['pg'],
  containers: [],
  backedUpAtMs: 56_000,
  remedy: '',
};
const LOST = { ...DB, name: 'lost', state: 'missing', copies: [], backedUpAtMs: undefined, remedy: 'Restore it.' };

let manager;
const swarmctl = (...words) => runCommandLine(words, { environment: { SKEP_HOST: manager.address } });
const list = (...all) => {
  manager.volumePins.listLocalVolumes = async ({ names }) => ({
    volumes: all.filter(({ name }) => names.length === 0 || names.includes(name)),
    warnings: [],
  });
};

beforeEach(async () => {
  manager = await FakeManager.start();
  const none = ({ reference }) => Promise.reject(new RpcError('not-found', `There is no volume "${reference}".`));
  manager.operations = {
    listVolumes: async () => ({ volumes: [aVolume()], nextPageToken: '' }),
    getVolume: none,
    removeVolume: none,
    diagnoseNetwork: async () => ({ nodes: [], paths: [], findings: [] }),
  };
  list(DB, LOST);
});
afterEach(() => manager.stop());

describe('local volumes', () => {
  it('are in the table, and reach scripts only with --local', async () => {
    const { out } = await swarmctl('volume', 'ls');
    expect(out).toMatch(/^ID +NAME.*\n.* data .*\n\nNAME +NODE +STATE +SIZE +USED BY +STALE COPIES +LAST BACKUP\n/);
    expect(out).toMatch(/\ndb +w1 +pinned +2KiB +pg +w2 +5 seconds ago\nlost +w1 +missing +- +pg +- +never\n$/);
    expect((await swarmctl('volume', 'ls', '-q')).out).toBe(`${aVolume().id}\n`);
    expect((await swarmctl('volume', 'ls', '--format', '{{.Name}}')).out).toBe('data\n');
    expect(JSON.parse((await swarmctl('volume', 'ls', '--format', 'json')).out)).toHaveLength(1);
    expect((await swarmctl('volume', 'ls', '--local', '-q')).out).toBe('db\nlost\n');
    expect((await swarmctl('volume', 'ls', '--local', '-f', 'node=w2', '--format', '{{.Name}} {{.Node}}')).out).toBe(
      'db w1\n',
    );
  });

  it('are left out when the manager predates them', async () => {
    manager.volumePins = {};
    expect(await swarmctl('volume', 'ls')).toMatchObject({ code: 0, out: expect.stringContaining('data'), err: '' });
    expect((await swarmctl('doctor')).code).toBe(0);
    expect((await swarmctl('volume', 'rm', 'db')).err).toContain('There is no volume "db"');
  });

  it('are inspected by name, and by a template only with --local', async () => {
    expect((await swarmctl('volume', 'inspect', '--pretty', 'db')).out).toMatch(/w2 +db +stale +1KiB +about a minute/);
    expect((await swarmctl('volume', 'inspect', '-f', '{{.name}}', 'db')).err).toContain('add --local');
    expect((await swarmctl('volume', 'inspect', '--local', '-f', '{{.hostname}}', 'db')).out).toBe('w1\n');
    expect((await swarmctl('volume', 'inspect', 'none')).code).toBe(1);
  });

  it('are not removed without a node', async () => {
    expect(await swarmctl('volume', 'rm', '-f', 'db')).toMatchObject({
      code: 1,
      out: '',
      err: expect.stringContaining('swarmctl volume rm --node NODE db'),
    });
  });

  it('are adopted together only from earlier nodes with the same hostname', async () => {
    manager.nodes.push(aNode({ id: anId('again'), description: { hostname: 'w1' } }));
    const away = (name, state, hostname) => ({ ...DB, name, state, hostname });
    list(DB, away('a', 'node-removed', 'w1'), away('b', 'node-down', 'w1'), away('c', 'node-down', 'w2'));
    manager.volumePins.adoptVolume = async ({ name }) => {
      if (name === 'a') throw new RpcError('not-found', 'Node w1 has no volume "a".');
      return { hostname: 'w1' };
    };
    expect(await swarmctl('volume', 'adopt', '--all', 'w1')).toMatchObject({
      code: 1,
      out: 'Volume b is pinned to node w1.\n',
      err: expect.stringContaining('no volume "a"'),
    });
    expect((await swarmctl('volume', 'adopt', 'db')).code).toBe(2);
    expect((await swarmctl('volume', 'adopt', '--all', 'w1', 'db')).code).toBe(2);
  });

  it('make doctor fail when one is missing, but not for a stale copy', async () => {
    expect(await swarmctl('doctor')).toMatchObject({ code: 1, out: expect.stringContaining('[volume-missing]') });
    list(DB);
    const { code, out } = await swarmctl('doctor');
    expect(code).toBe(0);
    expect(out).toContain('Node w2 has a stale copy of volume "db" (1KiB, created about a minute ago).');
    expect(out).toContain('swarmctl volume rm --node w2 db');
  });

  it("have the manager's warnings printed by every command that writes a service", async () => {
    manager.serviceWarnings = ['each node has its own copy.'];
    for (const words of [
      ['create', '-d', '--name', 'web', 'app:1'],
      ['update', '-d', '--force', 'web'],
      ['scale', '-d', 'web=2'],
    ]) {
      expect((await swarmctl('service', ...words)).err).toContain(
        'warning: service web: each node has its own copy.\n',
      );
    }
  });
});
