/** Milliseconds as flags and Compose files have them: 90000 is "1m30s". */
export function formatDuration(durationMs: number): string {
  if (durationMs === 0) return '0s';
  const parts = [
    [Math.floor(durationMs / 3_600_000), 'h'],
    [Math.floor(durationMs / 60_000) % 60, 'm'],
    [Math.floor(durationMs / 1000) % 60, 's'],
    [durationMs % 1000, 'ms'],
  ] as const;
  return parts
    .filter(([amount]) => amount > 0)
    .map(([amount, unit]) => `${amount}${unit}`)
    .join('');
}

/** The same for a sentence, rounded to seconds if it has any: "1h30m", "40s", "300ms". */
export function durationText(durationMs: number): string {
  return formatDuration(
    durationMs < 1_000 ? Math.max(0, Math.floor(durationMs)) : Math.round(durationMs / 1_000) * 1_000,
  );
}
