import type { Logger, Runnable } from '@skep/ports';

/**
 * Runs parts that stand and fall together. The first one that ends, by an error or by returning before it was told to,
 * stops the others; `run` then waits for all of them and rejects with that first error.
 */
export class RunnableGroup implements Runnable {
  readonly name: string;
  private readonly members: readonly Runnable[];
  private readonly logger: Logger;

  constructor(name: string, members: readonly Runnable[], logger: Logger) {
    this.name = name;
    this.members = members;
    this.logger = logger;
  }

  async run(signal: AbortSignal): Promise<void> {
    const stop = new AbortController();
    const all = AbortSignal.any([signal, stop.signal]);
    const failures: unknown[] = [];
    await Promise.all(
      this.members.map(async (member) => {
        try {
          await member.run(all);
          if (!all.aborted) throw new Error(`${member.name} stopped unexpectedly`);
        } catch (error) {
          if (failures.length === 0) this.logger.error('part-failed', { group: this.name, part: member.name, error });
          failures.push(error);
        } finally {
          stop.abort();
        }
      }),
    );
    if (failures.length > 0) throw failures[0];
  }
}
