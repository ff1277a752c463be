const UNITS = ['B', 'KiB', 'MiB', 'GiB', 'TiB', 'PiB'];

/** "1.5 GiB": the largest unit that leaves at least 1, with at most one decimal. */
export function formatBytes(bytes: number, round: (amount: number) => number = Math.round): string {
  let amount = bytes;
  let unit = 0;
  for (; Math.abs(amount) >= 1024 && unit < UNITS.length - 1; unit += 1) amount /= 1024;
  return `${round(amount * 10) / 10} ${UNITS[unit]}`;
}
