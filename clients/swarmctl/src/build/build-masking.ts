const MASK = '****';
/** A shorter part of a secret, such as a brace or "true", would hide ordinary output. */
const PART_LENGTH_MIN = 6;

/** Hides each secret, its base64 form, each of its lines, and the value in a line such as NAME=VALUE. */
export function maskerOf(secrets: Iterable<Buffer>): (text: string) => string {
  const hidden = [...new Set([...secrets].flatMap(textsOf))].filter(Boolean).sort((a, b) => b.length - a.length);
  return (text) => hidden.reduce((masked, secret) => masked.replaceAll(secret, MASK), text);
}

function textsOf(secret: Buffer): readonly string[] {
  const whole = secret.toString().trim();
  const lines = whole.split(/[\r\n]+/).map((line) => line.trim());
  const values = lines.map((line) => /(?:=|: )\s*["']?(.*?)["']?,?$/.exec(line)?.[1] ?? '');
  // The base64 command wraps at 76 characters.
  const encoded = [secret, Buffer.from(whole)].flatMap((bytes) => bytes.toString('base64').match(/.{1,76}/g) ?? []);
  return [whole, ...[...lines, ...values, ...encoded].filter((part) => part.length >= PART_LENGTH_MIN)];
}
