import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import path from 'node:path';
import { STACK_LABEL } from '@skep/objects';
import { aNetwork, anId } from '@skep/objects/testing';
import { RpcError } from '@skep/ports';
import { afterEach, beforeEach, describe, expect, it, onTestFinished } from 'vitest';
import { runCommandLine } from '../../../testing/captured-terminal.ts';
import { fakeLeader } from '../../../testing/fake-leader.ts';
import { FakeManager } from '../../../testing/fake-manager.ts';

const COMPOSE =
  'services:\n  web: { image: "nginx:1", depends_on: [db] }\n  db: { image: "db:1", deploy: { replicas: 2 } }\n';

const EMPTY_PLAN = {
  versionIndex: 1,
  waitingTasks: 0,
  incomplete: false,
  services: [],
  networks: [],
  nodes: [],
  secrets: [],
  configs: [],
  volumes: [],
};

let manager: FakeManager;
let networks: ReturnType<typeof aNetwork>[];
const deploy = (input: string, ...flags: readonly string[]) =>
  runCommandLine(['--host', manager.address, 'stack', 'deploy', '-qc', '-', ...flags, 'shop'], { input });
const stack = (...args: readonly string[]) => runCommandLine(['--host', manager.address, 'stack', ...args]);

beforeEach(async () => {
  manager = await FakeManager.start();
  networks = [];
  manager.serveStacks(fakeLeader(manager));
  manager.operations = {
    listNetworks: async () => ({ networks, nextPageToken: '' }),
    listSecrets: async () => ({ secrets: [], nextPageToken: '' }),
    listConfigs: async () => ({ configs: [], nextPageToken: '' }),
    listVolumes: async () => ({ volumes: [], nextPageToken: '' }),
    planChanges: async () => EMPTY_PLAN,
    createNetwork: async ({ spec }) => {
      const network = aNetwork({ id: anId('network'), spec });
      networks.push(network);
      return { network };
    },
    updateNetwork: async ({ networkId }) => {
      const network = networks.find(({ id }) => id === networkId);
      if (network === undefined) throw new RpcError('not-found', 'There is no such network.');
      return { network };
    },
  };
});
afterEach(() => manager.stop());

describe('stack deploy', () => {
  it('makes what the file describes, and changes nothing the second time', async () => {
    expect(await deploy(COMPOSE)).toEqual({
      code: 0,
      out: 'network shop_default: created\nshop_db: created\nshop_web: created\n2 created, 0 updated, 0 unchanged\n',
      err: '',
    });
    expect(manager.service('shop_web').spec.annotations.labels).toEqual({ [STACK_LABEL]: 'shop' });
    expect((await deploy(COMPOSE)).out).toContain('0 created, 0 updated, 2 unchanged\n');
  });

  it('ends with the published ports on standard error, unless it is quiet or detached', async () => {
    const input =
      'services: { web: { image: "nginx:1", ports: ["8080:80"], deploy: { update_config: { monitor: 1ms } } } }';
    const run = (...flags) =>
      runCommandLine(['--host', manager.address, 'stack', 'deploy', '-c', '-', ...flags, 'shop'], { input });
    expect(JSON.stringify([await run('-d'), await run('-q')])).not.toContain('8080');
    const { out, err } = await run();
    expect(err).toMatch(/ {2}port 8080\/tcp +shop_web +on every node.*\n$/);
    expect(out).not.toContain('8080');
  });

  it('reads a network again that changes during the deploy', async () => {
    await deploy(COMPOSE);
    let changesLeft = 5;
    manager.operations.updateNetwork = async ({ versionIndex }) => {
      const [before] = networks;
      const meta = { ...before.meta, versionIndex: before.meta.versionIndex + Math.sign(changesLeft) };
      changesLeft = Math.max(0, changesLeft - 1);
      networks = [{ ...before, meta }];
      if (versionIndex !== meta.versionIndex) throw new RpcError('aborted', 'The network was changed concurrently.');
      return { network: networks[0] };
    };
    expect(await deploy(COMPOSE)).toMatchObject({ code: 0, out: expect.stringContaining('shop_default: unchanged') });
  });

  it('removes with --prune what the file no longer has, and nothing of others', async () => {
    await deploy(COMPOSE);
    await runCommandLine(['--host', manager.address, 'service', 'create', '-dq', '--name', 'other', 'nginx']);
    const less = 'services: { db: { image: "db:1", deploy: { replicas: 2 } } }';
    expect((await deploy(less)).out).not.toContain('removed');
    expect((await deploy(less, '--prune')).out).toContain('shop_web: removed\n');
    expect([...manager.services.values()].map(({ spec }) => spec.annotations.name).sort()).toEqual([
      'other',
      'shop_db',
    ]);
  });

  it('keeps the replicas of a scaled service unless the file names a count', async () => {
    await deploy(COMPOSE, '-d');
    await runCommandLine(['--host', manager.address, 'service', 'scale', '-d', 'shop_web=4', 'shop_db=4']);
    expect((await deploy(COMPOSE, '-d')).out).toContain('shop_db: updated\nshop_web: unchanged\n');
    expect(manager.service('shop_web').spec.mode).toMatchObject({ replicas: 4 });
    expect(manager.service('shop_db').spec.mode).toMatchObject({ replicas: 2 });
  });

  it('prunes nothing when a second file is unreadable, or a mode would change', async () => {
    await deploy(COMPOSE, '-d');
    const second = await deploy(COMPOSE, '--prune', '-c', 'more.yml');
    expect(second.code).toBe(2);
    expect(second.err).toContain('Cannot deploy "more.yml"');
    expect((await deploy('services: { db: { image: "db:1", deploy: { mode: global } } }', '--prune')).code).toBe(2);
    expect(manager.services.size).toBe(2);
  });

  it('changes nothing when anything is wrong', async () => {
    const { code, out, err } = await deploy(COMPOSE.replace('image: "db:1"', 'imag: "db:1"'));
    expect({ code, out }).toEqual({ code: 2, out: '' });
    expect(err).toMatch(/^stdin:3:(.|\n)*unknown key "imag"(.|\n)*Cannot deploy: .* Nothing was changed\.\n$/);
  });

  it('takes the file and the name from the project', async () => {
    const options = { input: `name: Shop\n${COMPOSE}`, environment: { COMPOSE_FILE: '-' } };
    const run = (...args) => runCommandLine(['--host', manager.address, 'stack', ...args], options);
    expect(await run('deploy', '-qd')).toMatchObject({ code: 0, err: 'using stdin for stack shop\n' });
    expect((await run('services', '--format', '{{.Name}}')).out).toBe('shop_db\nshop_web\n');
    expect((await run('config')).out).toMatch(/^name: shop\n/);
    expect((await run('config', '-c', '-')).out).toMatch(/^name: stack\n/);
    expect(await stack('ps')).toMatchObject({ code: 2, err: expect.stringContaining('Specify the name of the stack') });
  });

  it('is what "apply" names for a Compose file', async () => {
    const { code, err } = await runCommandLine(['--host', manager.address, 'apply', '-f', '-'], { input: COMPOSE });
    expect(code).toBe(2);
    expect(err).toMatch(/^stdin:1:1: this is a Compose file\. Deploy it with "swarmctl stack deploy"/);
  });
});

describe('stack config', () => {
  it('merges files, with several env files and a profile', async () => {
    const directory = mkdtempSync(path.join(tmpdir(), 'skep-stack-'));
    onTestFinished(() => rmSync(directory, { recursive: true }));
    const flag = (name: string, file: string, text: string) => {
      writeFileSync(path.join(directory, file), text);
      return [name, path.join(directory, file)];
    };
    const flags = [
      ...flag('-c', 'a.yml', 'services: { web: { image: old }, debug: { image: shell, profiles: [tools] } }'),
      ...flag('-c', 'b.yml', 'services: { web: { image: "${NAME}:${TAG}" } }'),
      ...flag('--env-file', 'a.env', 'NAME=new\nTAG=1\n'),
      ...flag('--env-file', 'b.env', 'TAG=2\n'),
    ];
    const images = async (...more: string[]) =>
      (await stack('config', ...flags, ...more)).out.match(/image: .*/g)?.sort();
    expect(await images()).toEqual(['image: new:2']);
    expect(await images('--profile', 'tools')).toEqual(['image: new:2', 'image: shell']);
  });

  it('prints a file that reads the same, without a cluster', async () => {
    const config = (input: string) =>
      runCommandLine(['--host', 'unix:///nonexistent', 'stack', 'config', '-c', '-'], { input });
    const printed = await config(COMPOSE.replace('db:1', () => 'db:${TAG:-7}'));
    expect(printed).toMatchObject({ code: 0, out: expect.stringContaining('image: db:7\n') as unknown });
    expect(await config(printed.out)).toEqual(printed);
  });
});

describe('a stack', () => {
  it('is listed with its services and tasks', async () => {
    await deploy(COMPOSE);
    expect((await stack('ls')).out).toBe('NAME      SERVICES\nshop      2\n');
    expect((await stack('services', 'shop', '--format', '{{.Name}} {{.Replicas}}')).out).toBe(
      'shop_db 2/2\nshop_web 1/1\n',
    );
    expect((await stack('ps', 'shop', '--format', '{{.Name}}')).out).toBe('shop_db.1\nshop_db.2\nshop_web.1\n');
    expect(await stack('ps', 'shoe')).toMatchObject({
      code: 1,
      err: 'Stack "shoe" was not found. List stacks with "swarmctl stack ls".\n',
    });
  });

  it('is removed with its network, once its tasks have left that', async () => {
    await deploy(COMPOSE);
    let refusals = 1;
    manager.operations = {
      ...manager.operations,
      removeNetwork: async ({ reference }) => {
        if (refusals > 0) {
          refusals -= 1;
          throw new RpcError('failed-precondition', 'The network is in use.');
        }
        networks = networks.filter(({ id }) => id !== reference);
        return { networkId: reference };
      },
    };
    expect(await stack('rm', 'shop')).toMatchObject({
      code: 0,
      out: expect.stringMatching(/shop_db: removed\n(.|\n)*network shop_default: removed\n$/) as unknown,
    });
    expect({ services: manager.services.size, networks }).toEqual({ services: 0, networks: [] });
  });
});
