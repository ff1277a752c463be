// What "volume rm" and "stack rm --volumes" share.
import type { LocalVolume } from '@skep/contracts';
import { hostPathOf } from '@skep/objects';
import { printLine, type Terminal } from '../../cli/terminal.ts';

/** An engine deletes a volume's files before it answers. */
export const COPY_REMOVAL = { deadlineMs: 10 * 60_000 } as const;

/** The services and containers that mount the volume, apart from the services that are removed first. */
export function usersOf(
  { services, containers }: LocalVolume,
  removed: ReadonlySet<string> = new Set(),
): readonly string[] {
  return [
    ...services.filter((one) => !removed.has(one)).map((one) => `service ${one}`),
    ...containers.map((one) => `container ${one}`),
  ];
}

/** Says so if the volume stands for a path of its node, whose files a removal leaves. Returns whether it does. */
export function noteKeptFiles(volume: LocalVolume, terminal: Terminal): boolean {
  const path = hostPathOf(volume);
  if (path !== undefined) printLine(terminal.err, `The files in ${path} stay on node ${volume.hostname}.`);
  return path !== undefined;
}
