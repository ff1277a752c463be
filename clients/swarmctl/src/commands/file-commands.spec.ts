import { mkdtemp, rm, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import type { Config, Secret, SecretSpec } from '@skep/contracts';
import { aConfig, anId, aSecret } from '@skep/objects/testing';
import { RpcError } from '@skep/ports';
import { afterEach, beforeEach, describe, expect, it } from 'vitest';
import { type Outcome, runCommandLine } from '../../testing/captured-terminal.ts';
import { FakeManager } from '../../testing/fake-manager.ts';

let manager: FakeManager;
let folder = '';
beforeEach(async () => {
  manager = await FakeManager.start();
  folder = await mkdtemp(join(tmpdir(), 'swarmctl-files-'));
});
afterEach(async () => {
  await manager.stop();
  await rm(folder, { recursive: true });
});

function swarmctl(words: readonly string[], input = ''): Promise<Outcome> {
  return runCommandLine(words, { environment: { SKEP_HOST: manager.address }, input });
}

/** Has the manager keep secrets as it should, one of them to begin with. Returns what it was asked to make. */
function keepSecrets(present: readonly Secret[] = []): readonly SecretSpec[] {
  const made: SecretSpec[] = [];
  manager.operations = {
    ...manager.operations,
    listSecrets: async () => ({ secrets: present, nextPageToken: '' }),
    createSecret: async ({ spec }) => {
      made.push(spec);
      return { secret: aSecret({ id: anId(spec.annotations.name) }) };
    },
  };
  return made;
}

describe('secret create', () => {
  it('keeps the standard input or a file, byte by byte', async () => {
    const made = keepSecrets();
    await writeFile(join(folder, 'key'), Buffer.from([0, 255, 10]));
    expect(await swarmctl(['secret', 'create', '-l', 'a=b', 'one'], 'hunter2\n')).toMatchObject({
      code: 0,
      out: `${anId('one')}\n`,
    });
    await swarmctl(['secret', 'create', '--template-driver', 'golang', 'two', join(folder, 'key')]);
    expect(made).toEqual([
      { annotations: { name: 'one', labels: { a: 'b' } }, data: btoa('hunter2\n') },
      { annotations: { name: 'two', labels: {} }, data: 'AP8K', templateDriver: 'golang' },
    ]);
  });

  it('says what is wrong before it asks a manager, and not what was given', async () => {
    const made = keepSecrets();
    expect((await swarmctl(['secret', 'create', 'none'])).err).toContain(
      'data: invalid value "0 bytes". Expected 1 to',
    );
    const { code, err } = await swarmctl(['secret', 'create', 'a b'], 'hunter2');
    expect([code, err.includes('hunter2')]).toEqual([2, false]);
    expect((await swarmctl(['secret', 'create', 'a', join(folder, 'none')])).err).toContain('Specify a readable file');
    expect(made).toEqual([]);
  });
});

describe('secret and config', () => {
  it('show who uses them, and of a config what it holds', async () => {
    const config: Config = aConfig();
    const secret: Secret = aSecret({ spec: { data: '' } });
    keepSecrets([secret]);
    manager.operations = {
      ...manager.operations,
      getConfig: async () => ({ config, services: ['web'] }),
      getSecret: async () => ({ secret, services: ['web', 'api'] }),
    };
    expect((await swarmctl(['secret', 'ls'])).out).toMatch(
      /NAME +CREATED +UPDATED\nsecret0+ +password +about a minute ago/,
    );
    expect((await swarmctl(['secret', 'inspect', '--pretty', 'x'])).out).toMatch(/Services: +web, api/);
    expect((await swarmctl(['config', 'inspect', '--pretty', 'x'])).out).toMatch(/\n\nhello\n$/);
    const json = JSON.parse((await swarmctl(['config', 'inspect', 'x'])).out) as unknown;
    expect(json).toMatchObject([{ services: ['web'], spec: { data: btoa('hello') } }]);
  });

  it('change their labels alone', async () => {
    const asked: unknown[] = [];
    manager.operations = {
      ...manager.operations,
      getConfig: async () => ({
        config: aConfig({ spec: { annotations: { labels: { a: '1', b: '2' } } } }),
        services: [],
      }),
      updateConfig: async (request) => {
        asked.push(request.spec);
        return { config: aConfig() };
      },
    };
    const flags = ['--label-add', 'c=3', '--label-rm', 'a'];
    expect(await swarmctl(['config', 'update', ...flags, 'motd'])).toMatchObject({ code: 0, out: 'motd\n' });
    expect(asked).toEqual([{ annotations: { name: 'motd', labels: { b: '2', c: '3' } }, data: '' }]);
  });

  it('rm says who uses one, and removes the others', async () => {
    manager.operations = {
      ...manager.operations,
      removeSecret: async ({ reference }) => {
        if (reference === 'used')
          throw new RpcError('failed-precondition', 'The secret "used" is in use by service web.');
        return { secretId: reference };
      },
    };
    const { code, out, err } = await swarmctl(['secret', 'rm', 'used', 'free']);
    expect([code, out]).toEqual([1, 'free\n']);
    expect(err).toContain('service web');
  });
});

describe('a service', () => {
  it('is given secrets, and another in the place of one', async () => {
    const create = ['service', 'create', '--detach', '--name', 'web', '--secret', 'pass', '--config', 'motd', 'nginx'];
    expect(await swarmctl(create)).toMatchObject({ code: 0 });
    const filesOf = () => manager.service('web').spec.task.container.files;
    expect(filesOf()).toMatchObject({ secrets: [{ source: 'pass' }], configs: [{ source: 'motd' }] });
    const rotate = [
      'service',
      'update',
      '--detach',
      '--secret-add',
      'source=pass-2,target=pass',
      '--config-rm',
      'motd',
      'web',
    ];
    expect(await swarmctl(rotate)).toMatchObject({ code: 0 });
    expect(filesOf()).toMatchObject({ secrets: [{ source: 'pass-2', target: 'pass' }], configs: [] });
    await swarmctl(['service', 'update', '--detach', '--secret-rm', 'pass-2', 'web']);
    expect(filesOf()).toBeUndefined();
  });
});

describe('apply', () => {
  it('makes the secrets of a file before its services, and reads all of them first', async () => {
    const made = keepSecrets();
    const path = join(folder, 'all.yaml');
    const secret = 'kind: Secret\nname: pass\nfile: pass.txt\n';
    await writeFile(path, `name: web\nimage: nginx\nsecrets: [pass]\n---\n${secret}`);
    const missing = await swarmctl(['apply', '--detach', '-f', path]);
    expect([missing.code, manager.services.size, made]).toEqual([2, 0, []]);
    await writeFile(join(folder, 'pass.txt'), 'hunter2');
    const { code, out } = await swarmctl(['apply', '--detach', '-f', path]);
    expect([code, out]).toEqual([0, 'secret pass: created\nweb: created\n1 created, 0 updated, 0 unchanged\n']);
    expect(made).toEqual([{ annotations: { name: 'pass', labels: {} }, data: btoa('hunter2') }]);
  });
});
