import { refuse } from './refusal.ts';
import type { Place } from './source-node.ts';

const MIB = 1024 * 1024;

/** Of one YAML or environment file. A caller need not read more than one byte past it. */
export const FILE_BYTES_MAX = 4 * MIB;
/** Of mappings and lists, of variables in defaults, and of chains of `extends` or `include`. */
export const DEPTH_MAX = 100;

/** Totals over a project. The parser's time and memory follow the tokens and nodes, whatever the size in bytes. */
export const TOTALS_MAX = {
  files: 1000,
  tokens: 400_000,
  nodes: 100_000,
  values: 1_000_000,
  characters: 32 * MIB,
} as const;

type Total = keyof typeof TOTALS_MAX;

const UNITS: Readonly<Record<Total, string>> = {
  files: 'files',
  tokens: 'tokens',
  nodes: 'written keys, values and list entries',
  values: 'values once aliases and "extends" are expanded',
  characters: 'characters once aliases and variables are expanded',
};

/** Counts what has been read, and refuses the input at the place where it passes a limit. */
export class Budget {
  readonly spent: Record<Total, number> = { files: 0, tokens: 0, nodes: 0, values: 0, characters: 0 };

  get isExceeded(): boolean {
    return Object.entries(TOTALS_MAX).some(([total, max]) => this.spent[total as Total] > max);
  }

  spend(total: Total, amount: number, place: Place): void {
    this.spent[total] += amount;
    if (this.spent[total] <= TOTALS_MAX[total]) return;
    const limit = `${TOTALS_MAX[total].toLocaleString('en-US')} ${UNITS[total]}`;
    refuse(place, `the input exceeds the limit of ${limit}. Make it smaller, or split it.`);
  }
}

export function checkDepth(depth: number, place: Place): void {
  if (depth > DEPTH_MAX) refuse(place, `nesting exceeds the limit of ${DEPTH_MAX} levels. Use fewer levels.`);
}
