const UNITS: readonly (readonly [name: string, ms: number])[] = [
  ['h', 3_600_000],
  ['m', 60_000],
  ['s', 1_000],
];

/** A human-readable duration, rounded to seconds if it has any: "1h30m", "40s", "300ms", "0s". */
export function durationText(durationMs: number): string {
  if (durationMs >= 1 && durationMs < 1_000) return `${Math.floor(durationMs)}ms`;
  let restMs = Math.round(durationMs / 1_000) * 1_000;
  let text = '';
  for (const [name, ms] of UNITS) {
    const count = Math.floor(restMs / ms);
    if (count === 0) continue;
    text += `${count}${name}`;
    restMs -= count * ms;
  }
  return text === '' ? '0s' : text;
}
