import type { Finding, Place } from './source-node.ts';

/** The reasons why input cannot be read. */
export interface Refused {
  readonly problems: readonly Finding[];
}

/** Stops reading. It never leaves the library: every entry point runs inside `orRefused`. */
export class Refusal extends Error implements Refused {
  readonly problems: readonly Finding[];

  constructor(problems: readonly Finding[]) {
    super(problems[0]?.text);
    this.problems = problems;
  }
}

export function refuse(place: Place, text: string): never {
  throw new Refusal([{ place, text }]);
}

export function orRefused<T>(read: () => T): T | Refused {
  try {
    return read();
  } catch (error) {
    if (error instanceof Refusal) return { problems: error.problems };
    throw error;
  }
}

/** The place of a problem with a file as a whole. */
export function startOf(file: string): Place {
  return { file, line: 1, column: 1 };
}
