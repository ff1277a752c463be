import { mkdtemp, rm, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import type { ResolveImageRequest } from '@skep/contracts';
import { RpcError } from '@skep/ports';
import { afterEach, beforeEach, expect, it } from 'vitest';
import { runCommandLine } from '../../testing/captured-terminal.ts';
import { FakeManager } from '../../testing/fake-manager.ts';

const DIGEST = `sha256:${'a'.repeat(64)}`;

let manager: FakeManager;
let directory: string;

beforeEach(async () => {
  manager = await FakeManager.start();
  directory = await mkdtemp(`${tmpdir()}/swarmctl-login-`);
  await writeFile(`${directory}/config.json`, JSON.stringify({ auths: { 'lab.test': { auth: btoa('lab:word') } } }));
});

afterEach(async () => {
  await manager.stop();
  await rm(directory, { recursive: true });
});

async function create(...flags: string[]) {
  const environment = { SKEP_HOST: manager.address, DOCKER_HOST: 'unix:///nonexistent', DOCKER_CONFIG: directory };
  const args = ['service', 'create', '-d', '--name', 'web', ...flags, 'lab.test/web'];
  const { code, err } = await runCommandLine(args, { environment });
  return { code, err, image: [...manager.services.values()][0]?.spec.task.container.image };
}

it.each([
  { flags: [], registry: undefined },
  { flags: ['--with-registry-auth'], registry: 'lab.test' },
])('has the cluster resolve a tag, with credentials for $registry', async ({ flags, registry }) => {
  const requests: ResolveImageRequest[] = [];
  manager.resolveImage = async (request) => {
    requests.push(request);
    return { digest: DIGEST, platforms: [] };
  };
  expect(await create(...flags)).toEqual({ code: 0, err: '', image: `lab.test/web:latest@${DIGEST}` });
  expect(requests.map(({ credentials }) => credentials?.registry)).toEqual([registry]);
});

it('keeps the tag and warns if the registry fails', async () => {
  const reason = 'node m1: manifest unknown';
  manager.resolveImage = () => Promise.reject(new RpcError('failed-precondition', reason));
  const { err, ...rest } = await create();
  expect(rest).toEqual({ code: 0, image: 'lab.test/web:latest' });
  expect(err).toContain(`Cannot pin lab.test/web to a digest: ${reason}`);
});

it.each([
  { inRegistry: false, image: 'lab.test/web:latest' },
  { inRegistry: true, image: `lab.test/web:latest@${DIGEST}` },
])('pins a name of the pool only if it is in a registry: $inRegistry', async ({ inRegistry, image }) => {
  const meta = { versionIndex: 1, createdAtMs: 0, updatedAtMs: 0 };
  manager.imageNames = [{ id: 'lab.test/web:latest', meta, imageId: DIGEST, inRegistry, staleNodeIds: [] }];
  manager.resolveImage = async () => ({ digest: DIGEST, platforms: [] });
  expect(await create()).toEqual({ code: 0, err: '', image });
});
