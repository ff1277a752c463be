import type { Service } from '@skep/contracts';
import { isJob } from '@skep/objects';
import { CliError } from '../../cli/cli-error.ts';

/** Throws CliError if the service is not a job. `action` follows the word "Cannot". */
export function requireJob(service: Service, action: string): void {
  const { annotations, mode } = service.spec;
  if (isJob(mode)) return;
  throw new CliError(
    'failed',
    `Cannot ${action} service ${annotations.name}: its mode is ${mode.kind}. ` +
      'Specify a job (replicated-job or global-job).',
  );
}
