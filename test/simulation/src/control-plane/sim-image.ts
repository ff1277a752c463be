import type { SeededRandom } from '@skep/base';
import type { Task, TaskSpec } from '@skep/contracts';

/** Nobody has it. */
export const MISSING_IMAGE = 'missing:latest';
/** Its containers end soon after their start. */
const CRASHING_IMAGE = 'crashing:latest';

export const BROKEN_IMAGES: readonly string[] = [MISSING_IMAGE, CRASHING_IMAGE];

/** The programs of a build whose digest begins like this end with an error too. */
const BROKEN_DIGEST = 'sha256:bad';
const DIGEST_LENGTH = 'sha256:'.length + 64;

/** Where programs mount volumes. Only one at a time may use a volume in each way. */
export const MOUNT_TARGETS = { database: '/data', worker: '/shared', spool: '/spool' } as const;
/** A database refuses to start with this row while the data is on trial. */
export const DAMAGED_ROW = 'damaged,';

const CRASH_MS_MAX = 2_000;
const MIGRATION_MS_MAX = 3_000;
const JOB_MS_MAX = 10_000;
const JOB_FAILURE_CHANCE = 0.1;

export function digestOf(build: number, isBrokenBuild: boolean): string {
  const start = isBrokenBuild ? BROKEN_DIGEST : 'sha256:';
  return `${start}${String(build).padStart(DIGEST_LENGTH - start.length, '0')}`;
}

export function isBroken({ container }: Pick<TaskSpec, 'container'>): boolean {
  return BROKEN_IMAGES.includes(container.image) || container.image.includes(BROKEN_DIGEST);
}

export function isMigration(image: string): boolean {
  return image.startsWith('migrate:');
}

export function canBePulled(image: string): boolean {
  return image !== MISSING_IMAGE;
}

/** How a container ends by itself, and when; undefined for one that runs on. */
export function drawEnd(
  random: SeededRandom,
  { spec, jobIteration }: Task,
): { readonly exitCode: number; readonly afterMs: number } | undefined {
  if (isBroken(spec)) return { exitCode: 1, afterMs: random.nextFloat() * CRASH_MS_MAX };
  if (isMigration(spec.container.image)) return { exitCode: 0, afterMs: random.nextInt(1_000, MIGRATION_MS_MAX) };
  if (jobIteration === undefined) return undefined;
  return { exitCode: random.chance(JOB_FAILURE_CHANCE) ? 1 : 0, afterMs: random.nextFloat() * JOB_MS_MAX };
}
