import { readFileSync } from 'node:fs';
import { basename, dirname } from 'node:path';
import {
  condaForgeProgram,
  mustRunCommand,
  staticBusybox,
  type TarMember,
  type TestImage,
  writeTar,
} from '@skep/testing';

/** Empty when it cannot be had, and the tests are skipped. */
export const REDIS_SERVER = (await condaForgeProgram('redis-server', 'redis-server')) ?? '';
export const REDIS_CLI = `${dirname(REDIS_SERVER)}/redis-cli`;

export const REDIS_IMAGE = 'skep/redis:test';

/** An image with `redis-server`, its libraries, `sh` and a writable /data, as in the official one. */
export async function buildRedisImage(): Promise<TestImage> {
  const file = (path: string, source: string): TarMember => ({
    kind: 'file',
    path,
    content: readFileSync(source),
    mode: 0o755,
  });
  const libraries = (await mustRunCommand(['ldd', REDIS_SERVER])).match(/\/\S+/g) ?? [];
  const members: TarMember[] = [
    ...['bin', 'lib'].map((path): TarMember => ({ kind: 'directory', path })),
    { kind: 'directory', path: 'data', mode: 0o777 },
    { kind: 'symlink', path: 'lib64', target: 'lib' },
    file('bin/sh', await staticBusybox()),
    file('bin/redis-server', REDIS_SERVER),
    ...libraries.map((library) => file(`lib/${basename(library)}`, library)),
  ];
  return { reference: REDIS_IMAGE, archive: writeTar(members), changes: ['ENV PATH=/bin', 'WORKDIR /data'] };
}
