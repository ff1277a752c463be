import { readFile } from 'node:fs/promises';
import path from 'node:path';
import type { StackBuild } from '@skep/compose';
import type { Folder } from './build-context.ts';

/** BuildKit's own limit. */
const SECRET_BYTES_MAX = 500 * 1024;

/** The values by ID. Throws if one is not available. */
export async function readBuildSecrets({ secrets }: StackBuild): Promise<ReadonlyMap<string, Buffer>> {
  const values = new Map<string, Buffer>();
  // Of two with one ID, the later comes from an override file.
  for (const [id, source] of new Map(secrets.map((secret) => [secret.id, secret.source]))) {
    const refuse = (problem: string): never => {
      throw new Error(`the secret "${id}" ${problem}`);
    };
    if ('unsetVariable' in source) return refuse(`needs the variable ${source.unsetVariable}. Set it.`);
    const value =
      'text' in source
        ? Buffer.from(source.text)
        : await readFile(source.path).catch(({ code }: NodeJS.ErrnoException) =>
            refuse(`cannot be read from ${source.path} (${code}). Create the file, or correct its path.`),
          );
    if (value.length > SECRET_BYTES_MAX) refuse(`is too large. Keep it within ${SECRET_BYTES_MAX / 1024} KiB.`);
    values.set(id, value);
  }
  return values;
}

/**
 * Leaves out the files of secrets and keys, which `COPY . .` would put into the image. A Dockerfile that mounts none,
 * or copies one by name, depends on that copy and gets it.
 */
export function withoutSecretFiles(
  folder: Folder,
  { secrets, ssh }: Pick<StackBuild, 'secrets' | 'ssh'>,
  dockerfile: string,
): { readonly folder: Folder; readonly warnings: readonly string[] } {
  const files = [...secrets.map(({ source }) => source), ...ssh].flatMap((one) => ('path' in one ? one.path : []));
  const exposed = folder.entries.filter((entry) => files.includes(path.join(folder.context, entry)));
  const copies = dockerfile.replaceAll(/\\\r?\n/g, ' ').match(/^\s*(COPY|ADD)\s.*/gim) ?? [];
  const copied = new Set(copies.flatMap((line) => line.split(/[\s/"*]/)));
  const hasMounts = /--mount=\S*type=(secret|ssh)/.test(dockerfile);
  const withheld = exposed.filter((entry) => hasMounts && !copied.has(path.basename(entry)));
  const warnings = exposed.map((entry) => {
    const outcome = withheld.includes(entry) ? 'is left out of the context' : 'can be copied into the image';
    return `the secret file ${path.join(folder.context, entry)} ${outcome}. List it in .dockerignore.`;
  });
  return { folder: { ...folder, entries: folder.entries.filter((entry) => !withheld.includes(entry)) }, warnings };
}
