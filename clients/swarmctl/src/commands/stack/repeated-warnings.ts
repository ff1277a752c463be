import { createHash } from 'node:crypto';
import { printLine, type Terminal } from '../../cli/terminal.ts';
import { warn } from '../../cli/warning.ts';

const DIGEST_LENGTH = 16;

/** Reports a warning. A standing one has a `key`, which stays the same from one deploy to the next. */
export type Warn = (message: string, key?: string) => void;

/** Prints a deploy's warnings, and holds back the standing ones that an earlier revision had. */
export class RepeatedWarnings {
  /** Of all standing warnings so far, for the revision. */
  readonly digests = new Set<string>();
  private readonly terminal: Terminal;
  /** The digests by message. */
  private readonly held = new Map<string, string>();
  /** Until the history has been read, every standing warning is held. */
  private known: ReadonlySet<string> | undefined;

  constructor(terminal: Terminal) {
    this.terminal = terminal;
  }

  readonly warn: Warn = (message, key) => {
    if (key === undefined) return warn(this.terminal, message);
    const digest = createHash('sha256').update(key).digest('hex').slice(0, DIGEST_LENGTH);
    this.digests.add(digest);
    if (this.known?.has(digest) === false) warn(this.terminal, message);
    else this.held.set(message, digest);
  };

  /** Prints the held warnings, and from now on all others, unless they have one of these digests. */
  printAllBut(digests: readonly string[]): void {
    this.known = new Set(digests);
    for (const [message, digest] of this.held) {
      if (this.known.has(digest)) continue;
      this.held.delete(message);
      warn(this.terminal, message);
    }
  }

  /** Prints one line in place of the held warnings. */
  printCount(): void {
    const { size } = this.held;
    if (size === 0 || this.known === undefined) return;
    this.held.clear();
    const [count, them] =
      size === 1 ? ['1 earlier warning still applies', 'it'] : [`${size} earlier warnings still apply`, 'them'];
    printLine(this.terminal.err, `${count}. To see ${them}, run "swarmctl stack plan".`);
  }
}
