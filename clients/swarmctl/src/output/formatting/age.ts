const MINUTE_S = 60;
const HOUR_S = 60 * MINUTE_S;
const DAY_S = 24 * HOUR_S;

/** A span of time in Docker's words: "5 seconds", "About a minute", "3 weeks". */
export function describeSpan(spanMs: number): string {
  const seconds = Math.max(0, Math.floor(spanMs / 1000));
  if (seconds < 1) return 'Less than a second';
  if (seconds === 1) return '1 second';
  if (seconds < MINUTE_S) return `${seconds} seconds`;
  const minutes = Math.floor(seconds / MINUTE_S);
  if (minutes === 1) return 'About a minute';
  if (minutes < 60) return `${minutes} minutes`;
  const hours = Math.round(seconds / HOUR_S);
  if (hours === 1) return 'About an hour';
  if (hours < 48) return `${hours} hours`;
  const days = Math.floor(seconds / DAY_S);
  if (days < 14) return `${days} days`;
  if (days < 60) return `${Math.floor(days / 7)} weeks`;
  if (days < 730) return `${Math.floor(days / 30)} months`;
  return `${Math.floor(days / 365)} years`;
}

/** When something will be, in lower case: "in 5 minutes". */
export function describeComing(atMs: number, nowMs: number): string {
  const span = describeSpan(atMs - nowMs);
  return `in ${span.charAt(0).toLowerCase()}${span.slice(1)}`;
}

/** How long ago something was, in lower case: "about a minute ago". A wrong clock can have dated it in the future. */
export function describeAge(atMs: number, nowMs: number): string {
  if (atMs - nowMs > MINUTE_S * 1000) return 'at a future date';
  const span = describeSpan(nowMs - atMs);
  return `${span.charAt(0).toLowerCase()}${span.slice(1)} ago`;
}
