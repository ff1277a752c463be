import { readFile } from 'node:fs/promises';
import type { StackBuild } from '@skep/compose';

/** BuildKit's own limit. */
export const SECRET_BYTES_MAX = 500 * 1024;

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
