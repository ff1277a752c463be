import type { Logger } from '@skep/ports';

/** Says nothing: for tests whose subject is not what is logged. */
export function silentLogger(): Logger {
  const logger: Logger = {
    debug: () => undefined,
    info: () => undefined,
    warn: () => undefined,
    error: () => undefined,
    child: () => logger,
  };
  return logger;
}
