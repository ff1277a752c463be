// Lets "pgdata" or "./db" stand for a local volume of the stack in whose folder the command runs.
import path from 'node:path';
import type { LocalVolume } from '@skep/contracts';
import { CliError, failedWith } from '../../cli/cli-error.ts';
import { escapeLine } from '../../cli/escape.ts';
import { printLine, type Terminal } from '../../cli/terminal.ts';
import type { Connection } from '../../client/connection.ts';
import { READ } from '../../client/listing.ts';
import { didYouMean } from '../../client/service-reference.ts';
import { findProjectName } from '../stack/stack-project.ts';

export const VOLUME_ARGUMENT = "Volume name, or its key or path in this folder's Compose file";
export const VOLUMES_ARGUMENT = "Names, IDs, or keys or paths in this folder's Compose file";

/** `stale` also reads from a manager without a leader. `change` prints which volume a key or path stands for. */
type Use = 'read' | 'stale' | 'change';

/**
 * The names to send to the managers. A volume that has the given name comes first. Throws CliError if several volumes
 * have the key, or none has the path.
 */
export async function resolveVolumes(
  connection: Connection,
  given: readonly string[],
  terminal: Terminal,
  use: Use,
): Promise<readonly string[]> {
  const stack = await findProjectName(terminal);
  // A listing asks every node, which the usual full names can do without.
  const isShort = (text: string): boolean => text !== '' && !text.startsWith(`${stack}_`);
  if (stack === undefined || !given.some(isShort)) return given;
  const request = { names: [], withSizes: false, ...(use === 'stale' && { stale: true }) };
  const { volumes } = await connection.volumePins.listLocalVolumes(request, READ);
  const taken = new Set(volumes.flatMap(({ name, copies }) => [name, ...copies.map((copy) => copy.name)]));
  const own = volumes.filter((volume) => volume.stack === stack);
  const resolve = async (text: string): Promise<string> => {
    if (!isShort(text) || taken.has(text)) return text;
    const names = matchesOf(own, text, terminal.environment['HOME'] ?? '~').map(({ name }) => name);
    const [name, other] = names;
    if (name === undefined && text.includes('/')) {
      throw new CliError('failed', escapeLine(`The stack ${stack} has no volume "${text}". See "swarmctl volume ls".`));
    }
    if (name === undefined || (await isClusterVolume(connection, text))) return text;
    if (other !== undefined) {
      throw new CliError(
        'failed',
        `${escapeLine(`The stack ${stack} has several volumes "${text}".`)} ${didYouMean(names)}`,
      );
    }
    if (use === 'change') printLine(terminal.err, `${text} is the volume ${name} of stack ${stack}.`);
    return name;
  };
  const resolved: string[] = [];
  for (const text of given) resolved.push(await resolve(text));
  return resolved;
}

export async function resolveVolume(
  connection: Connection,
  given: string,
  terminal: Terminal,
  use: Use,
): Promise<string> {
  const [name = given] = await resolveVolumes(connection, [given], terminal, use);
  return name;
}

/** The key as it is written comes before other spellings of a path, such as "db/", or "~/db" after the shell. */
function matchesOf(volumes: readonly LocalVolume[], text: string, home: string): readonly LocalVolume[] {
  const exact = volumes.filter(({ key }) => key === text);
  if (exact.length > 0) return exact;
  const normalised = (written: string): string => path.posix.normalize(`${written.replace(/^~(?=\/|$)/, () => home)}/`);
  return volumes.filter(({ key = '' }) => /^[./~]/.test(key) && normalised(key) === normalised(text));
}

/** Whether a cluster volume has this name. ID prefixes are not matched, because a volume's key can be one by chance. */
async function isClusterVolume({ control }: Connection, reference: string): Promise<boolean> {
  try {
    const { volume } = await control.getVolume({ reference }, READ);
    return volume.spec.annotations.name.toLowerCase() === reference.toLowerCase();
  } catch (error) {
    if ((['not-found', 'invalid-argument', 'permission-denied'] as const).some((code) => failedWith(error, code)))
      return false;
    throw error;
  }
}
