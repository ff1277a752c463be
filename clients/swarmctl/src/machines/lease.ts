import { randomUUID } from 'node:crypto';
import { CliError } from '../cli/cli-error.ts';
import type { Machine } from './machine.ts';
import { type Steps, waitUntil } from './steps.ts';

const FILE = '/run/skep-rolling';
const RENEWAL_MS = 10_000;
/** A holder whose laptop has lost its network leaves its shell running, and only stops renewing. */
const LIFETIME_S = 60;
/** Enough for the lease of a command that is gone to end. */
const WAIT_MS = (LIFETIME_S + 15) * 1_000;

/** Keeps two commands from rolling the same machines at once. It ends with the shells that hold it. */
export class Lease {
  readonly #token = randomUUID();
  readonly #machines = new Set<Machine>();
  readonly #renewing = new Set<Machine>();
  readonly #timer = setInterval(() => this.#renew(), RENEWAL_MS).unref();

  /** Throws CliError if another command keeps the machine's lease. */
  async take(machine: Machine, { progress, timeoutMs }: Steps): Promise<void> {
    const script = `exec 9>> ${FILE}; flock 9
      if read -r token shell < ${FILE} && [ "$token" != ${this.#token} ] && [ -e "/proc/$shell" ] &&
        [ $(($(date +%s) - $(stat -c %Y ${FILE}))) -lt ${LIFETIME_S} ]; then echo held; else ${this.#write()}; fi`;
    const isHeld = async (): Promise<boolean> => (await machine.run('take the lease', script)) !== '';
    if (await isHeld()) {
      const missing = 'Another upgrade or reboot is running.';
      await waitUntil(
        { progress, timeoutMs: Math.min(timeoutMs, WAIT_MS) },
        {
          subject: machine.name,
          look: async () => ((await isHeld()) ? [missing] : []),
          failure: () => new CliError('failed', `${missing} It holds ${machine.name}. Let it finish, and try again.`),
        },
      );
    }
    this.#machines.add(machine);
  }

  /** The caller closes the machines. */
  end(): void {
    clearInterval(this.#timer);
  }

  #write(): string {
    return `echo ${this.#token} $$ > ${FILE}`;
  }

  #renew(): void {
    for (const machine of this.#machines) {
      if (!machine.isConnected || this.#renewing.has(machine)) continue;
      this.#renewing.add(machine);
      // The work itself notices a machine that is gone.
      void machine
        .attempt(this.#write())
        .catch(() => undefined)
        .finally(() => this.#renewing.delete(machine));
    }
  }
}
