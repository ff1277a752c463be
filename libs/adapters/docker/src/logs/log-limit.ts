import type { ContainerCreation } from '@skep/ports';

/** The only driver that fills a disk by default. `local`, and the cache of all others, keep five files of 20 MB. */
const UNLIMITED_DRIVER = 'json-file';
/** With one file, rotation would drop the whole log, and older engines would stop following it. */
const DEFAULT_LIMIT = { 'max-size': '20m', 'max-file': '5' };
/** How long other creations wait for the one that reveals the engine's log options. It may hang in a volume driver. */
const LEARNING_MS_MAX = 2_000;

/**
 * Gives a container's log a size limit if nobody else does. An engine adds its default log options to those of a
 * container with its default driver. It does not report them, so they are read from a container that it has created.
 */
export class LogLimit {
  private isSetByEngine: boolean | undefined;
  private learning: PromiseWithResolvers<void> | undefined;

  /** The engine may have restarted with other defaults. */
  forget(): void {
    this.isSetByEngine = undefined;
    this.learning?.resolve();
    this.learning = undefined;
  }

  /**
   * The creation to send, with a limit if it needs one. Undefined if the engine's log options are unknown: the caller
   * must then find them out and call `learn`, which concurrent calls wait for.
   */
  async apply(creation: ContainerCreation, defaultDriver: string | undefined): Promise<ContainerCreation | undefined> {
    if (this.limited(creation, defaultDriver) === undefined) {
      if (this.learning) await this.learning.promise;
      else {
        this.learning = Promise.withResolvers();
        setTimeout(this.learning.resolve, LEARNING_MS_MAX).unref();
      }
    }
    return this.limited(creation, defaultDriver);
  }

  private limited(creation: ContainerCreation, defaultDriver: string | undefined): ContainerCreation | undefined {
    const { name = '', options = {} } = creation.logDriver ?? {};
    if ((name || defaultDriver) !== UNLIMITED_DRIVER || 'max-size' in options) return creation;
    const isSetByEngine = defaultDriver === UNLIMITED_DRIVER && this.isSetByEngine;
    if (isSetByEngine === undefined) return undefined;
    return isSetByEngine ? creation : withLogLimit(creation);
  }

  /** Takes the options of a container that was created without a size of its own. Returns whether they have one. */
  learn(options: Readonly<Record<string, string>>): boolean {
    this.isSetByEngine = 'max-size' in options;
    this.learning?.resolve();
    return this.isSetByEngine;
  }
}

export function withLogLimit(creation: ContainerCreation): ContainerCreation {
  const options = { ...DEFAULT_LIMIT, ...creation.logDriver?.options };
  return { ...creation, logDriver: { name: UNLIMITED_DRIVER, options } };
}
