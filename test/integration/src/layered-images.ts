// Images whose layers have known sizes, for tests that count bytes.
import { randomBytes, randomUUID } from 'node:crypto';
import { readFileSync } from 'node:fs';
import { type LabHost, staticBusybox, writeTar } from '@skep/testing';

export const MB = 1024 * 1024;
export const BUSYBOX = readFileSync(await staticBusybox());

/** A root file system of 8 MB, of which 3 MB are random. */
export function aBase(): Uint8Array {
  return writeTar([
    { kind: 'file', path: 'busybox', content: BUSYBOX, mode: 0o755 },
    { kind: 'file', path: `${'long-name-'.repeat(20)}ü`, content: randomBytes(3 * MB) },
    { kind: 'file', path: 'text', content: 'line\n'.repeat(3 * MB * 0.2) },
    { kind: 'file', path: 'removed', content: 'x' },
  ]);
}

/** Returns the image's name. */
export async function importBase(host: LabHost, archive = aBase()): Promise<string> {
  const name = `base-${randomUUID()}:1`;
  await host.engine.importImage(archive, name, []);
  return name;
}

/** An image that prints `line`. Returns its name. */
export async function build(
  host: LabHost,
  base: string,
  line: string,
  steps = '',
  files: Record<string, string | Uint8Array> = {},
): Promise<string> {
  const name = `app-${randomUUID()}:1`;
  const Dockerfile = `FROM ${base}\n${steps}\nCOPY line /\nCMD ["/busybox", "cat", "/line"]`;
  const members = Object.entries({ Dockerfile, line, ...files }).map(([path, content]) => ({ path, content }));
  const context = writeTar(members.map((member) => ({ kind: 'file' as const, ...member })));
  const path = `/build?version=2&networkmode=none&t=${name}`;
  const { body } = await host.engine.request('POST', path, context, { contentType: 'application/x-tar' });
  if (!body.includes('moby.image.id')) throw new Error(`The build failed: ${body}`);
  return name;
}
