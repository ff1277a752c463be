import type { UpdateVolumeRequest, VolumeSpec } from '@skep/contracts';
import { anId, aVolume } from '@skep/objects/testing';
import { RpcError } from '@skep/ports';
import { afterEach, beforeEach, describe, expect, it } from 'vitest';
import { type Outcome, runCommandLine } from '../../../testing/captured-terminal.ts';
import { FakeManager } from '../../../testing/fake-manager.ts';

let manager: FakeManager;
beforeEach(async () => {
  manager = await FakeManager.start();
});
afterEach(() => manager.stop());

function swarmctl(...words: readonly string[]): Promise<Outcome> {
  return runCommandLine(['volume', ...words], { environment: { SKEP_HOST: manager.address } });
}

function withFile(input: string, ...words: readonly string[]): Promise<Outcome> {
  return runCommandLine([...words, '-f', '-'], { input, environment: { SKEP_HOST: manager.address } });
}

const data = aVolume({
  spec: { group: 'fast' },
  attachments: [{ nodeId: anId('worker1'), state: 'attached', pluginNodeId: 'p', context: {} }],
  problem: 'the plugin is slow',
});

describe('volume', () => {
  it('create sends what the flags say and prints the id', async () => {
    const specs: VolumeSpec[] = [];
    manager.operations = {
      createVolume: async ({ spec }) => {
        specs.push(spec);
        return { volume: data };
      },
    };
    const size = ['--required-bytes', '1g', '--limit-bytes', '2g', '--type', 'mount', '--group', 'fast'];
    const places = [
      '--topology-required',
      'region=r1,zone=a',
      '--topology-required',
      'zone=b',
      '--topology-preferred',
      'zone=b',
    ];
    const access = ['--scope', 'multi', '--sharing', 'onewriter', '--availability', 'pause', '--label', 'team=shop'];
    const secrets = ['--secret', 'user=storage-user', '--secret', 'password=storage-password'];
    const { code, out } = await swarmctl(
      'create',
      '-d',
      'csi.test',
      '-o',
      'kind=ssd',
      ...size,
      ...places,
      ...access,
      ...secrets,
      'data',
    );
    expect([code, out]).toEqual([0, `${data.id}\n`]);
    expect(specs).toEqual([
      {
        annotations: { name: 'data', labels: { team: 'shop' } },
        group: 'fast',
        driver: 'csi.test',
        driverOptions: { kind: 'ssd' },
        scope: 'multi',
        sharing: 'onewriter',
        availability: 'pause',
        requiredBytes: 2 ** 30,
        limitBytes: 2 ** 31,
        requiredTopologies: [{ segments: { region: 'r1', zone: 'a' } }, { segments: { zone: 'b' } }],
        preferredTopologies: [{ segments: { zone: 'b' } }],
        secrets: { items: { user: 'storage-user', password: 'storage-password' } },
      },
    ]);
  });

  it.each([
    [['--scope', 'some'], 'Invalid value "some" for --scope. Expected single or multi.'],
    [['--type', 'tape'], 'Invalid value "tape" for --type. Expected mount or block.'],
  ])('create refuses %s', async (flags, complaint) => {
    expect((await swarmctl('create', '-d', 'csi.test', ...flags, 'data')).err).toContain(complaint);
  });

  it('ls and inspect show where it is and what is wrong', async () => {
    manager.operations = {
      listVolumes: async () => ({ volumes: [data], nextPageToken: '' }),
      getVolume: async () => ({ volume: data, users: ['service db'] }),
    };
    expect((await swarmctl('ls')).out).toMatch(/data\s+fast\s+csi\.test\s+active\s+attached node-1/);
    const { out } = await swarmctl('inspect', '--pretty', 'data');
    expect(out).toMatch(/Used by:?\s+service db/);
    expect(out).toMatch(/Problem:?\s+the plugin is slow/);
    expect(JSON.parse((await swarmctl('inspect', 'data')).out)).toMatchObject([{ id: data.id, users: ['service db'] }]);
  });

  it('update changes labels and availability alone', async () => {
    const requests: UpdateVolumeRequest[] = [];
    manager.operations = {
      getVolume: async () => ({ volume: data, users: [] }),
      updateVolume: async (request) => {
        requests.push(request);
        return { volume: data };
      },
    };
    expect((await swarmctl('update', '--availability', 'drain', '--label-add', 'a=b', 'data')).code).toBe(0);
    const annotations = { name: 'data', labels: { a: 'b' } };
    expect(requests).toEqual([
      { volumeId: data.id, versionIndex: 1, spec: { ...data.spec, annotations, availability: 'drain' } },
    ]);
  });

  it('rm removes what it can, and says what it could not', async () => {
    manager.operations = {
      removeVolume: async ({ reference, force }) => {
        if (reference === 'busy' && !force) throw new RpcError('failed-precondition', 'Volume "busy" is in use.');
        return { volumeId: reference };
      },
    };
    expect(await swarmctl('rm', 'busy', 'idle')).toMatchObject({ code: 1, out: 'idle\n' });
    expect(await swarmctl('rm', '--force', 'busy')).toMatchObject({ code: 0, out: 'busy\n' });
  });
});

describe('a file with volumes', () => {
  const FILE = 'kind: Volume\nname: data\ndriver: csi.test\ngroup: fast\navailability: drain\n';

  it('is applied: the volumes are made before services, or changed', async () => {
    const asked: unknown[] = [];
    manager.operations = {
      ...manager.operations,
      listVolumes: async () => ({ volumes: [data], nextPageToken: '' }),
      createVolume: async ({ spec }) => {
        asked.push([spec.annotations.name, manager.services.size]);
        return { volume: data };
      },
      updateVolume: async ({ volumeId, versionIndex, spec }) => {
        asked.push([volumeId, versionIndex, spec]);
        return { volume: { ...data, meta: { ...data.meta, versionIndex: versionIndex + 1 } } };
      },
    };
    const more = 'name: db\nimage: db\nvolumes: [{ type: cluster, source: more, target: /data }]\n';
    const input = `${more}---\n${FILE}---\n${FILE.replace('data', 'more')}`;
    const { code, out } = await withFile(input, 'apply', '--detach');
    expect([code, out]).toEqual([
      0,
      'volume data: updated\nvolume more: created\ndb: created\n1 created, 0 updated, 0 unchanged\n',
    ]);
    expect(asked).toEqual([
      [data.id, data.meta.versionIndex, { ...data.spec, availability: 'drain' }],
      ['more', 0],
    ]);
  });

  it('is refused as a whole, with exit code 2, when anything is wrong', async () => {
    const { code, err } = await withFile(FILE.replace('drain', 'gone'), 'apply');
    expect([code, err]).toEqual([
      2,
      'stdin:5:15: availability: invalid value "gone". Expected active, pause or drain.\n' +
        'Cannot apply: found 1 problem. Nothing was changed.\n',
    ]);
  });

  it('is planned', async () => {
    const changes: unknown[] = [];
    const rest = { versionIndex: 7, waitingTasks: 0, incomplete: false };
    const none = { services: [], networks: [], nodes: [], secrets: [], configs: [] };
    manager.operations = {
      planChanges: async (request) => {
        changes.push(...request.changes);
        return { ...rest, ...none, volumes: [{ id: '', name: 'data', deed: 'create', fields: [] }] };
      },
    };
    const { code, out } = await withFile(FILE, 'plan');
    expect([code, out]).toEqual([1, '+ volume data: created\n\nTasks: none affected (index 7).\n']);
    expect(changes).toEqual([{ kind: 'volume', spec: { ...data.spec, availability: 'drain' } }]);
  });
});
