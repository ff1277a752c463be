const UNITS = ['B', 'KiB', 'MiB', 'GiB', 'TiB', 'PiB'];

/** "1.5 GiB": the largest unit that leaves at least 1, with at most one decimal. */
export function formatBytes(bytes: number, round: (amount: number) => number = Math.round): string {
  const [amount, unit] = inLargestUnit(bytes);
  return `${round(amount * 10) / 10} ${unit}`;
}

/** "1.46GiB": one word, as Docker prints it. For tables, which scripts split at spaces, and for values of flags. */
export function formatCompactBytes(bytes: number): string {
  const [amount, unit] = inLargestUnit(bytes);
  return `${Number(amount.toFixed(2))}${unit}`;
}

function inLargestUnit(bytes: number): readonly [amount: number, unit: string] {
  let amount = bytes;
  let unit = 0;
  for (; Math.abs(amount) >= 1024 && unit < UNITS.length - 1; unit += 1) amount /= 1024;
  return [amount, UNITS[unit] ?? ''];
}
