import { REPLICAS_MAX } from '@skep/objects';
import { CliError } from '../cli/cli-error.ts';

/** A service and its desired number of tasks. */
export interface Scaling {
  readonly reference: string;
  readonly replicas: number;
}

/** Parses "web=3". */
export function parseScaling(text: string): Scaling {
  const found = /^([^=]+)=(\d+)$/.exec(text);
  const replicas = Number(found?.[2]);
  if (found?.[1] === undefined || replicas > REPLICAS_MAX) {
    throw new CliError(
      'usage',
      `Invalid argument "${text}". Expected SERVICE=REPLICAS with 0 to ${REPLICAS_MAX} replicas.`,
    );
  }
  return { reference: found[1], replicas };
}
