const UNITS = ['B', 'KiB', 'MiB', 'GiB', 'TiB', 'PiB'] as const;

/** Formats as in "1.5 GiB": at most one decimal, in the largest unit in which the amount is at least 1. */
export function formatBytes(bytes: number): string {
  let amount = bytes;
  let unit = 0;
  while (Math.abs(amount) >= 1024 && unit < UNITS.length - 1) {
    amount /= 1024;
    unit += 1;
  }
  return `${trim(amount, 1)} ${UNITS[unit] ?? ''}`;
}

/** Formats as in "0.5 cores". */
export function formatCores(nanoCpus: number): string {
  return `${trim(nanoCpus / 1e9, 3)} cores`;
}

/** Rounds down, so that a message never reports more free resources than there are. */
function trim(amount: number, decimals: number): string {
  const factor = 10 ** decimals;
  return String(Math.floor(amount * factor) / factor);
}
