// Up to 0.3.0, nothing recorded which output a message about a volume quotes. The pattern describes what those releases
// have stored, so it must not change when a message is reworded.
import { type Quoting, textsOf } from '@skep/access';
import type { VolumePin } from '@skep/contracts';

/** Nothing marks the end of the output of a command, a task or a container, so it includes any remedy after it. */
const OUTPUT = /(?:The|A copy of the) (?:\w+ )?(?:command|service|container)\b(?:(?!\. )[^:])*: (.+)/s;

/** Gives the pin's operations, and the statuses of its backups, their `quoted`. Viewers do not see that output. */
export function withRecordedQuotes(pin: VolumePin): VolumePin {
  const { operation, history, backup } = pin;
  const { verification, ...status } = backup ?? {};
  return {
    ...pin,
    ...(operation && { operation: migrate(operation) }),
    ...(history && { history: { items: history.items.map(migrate) } }),
    ...(backup && { backup: { ...migrate(status), ...(verification && { verification: migrate(verification) }) } }),
  };
}

function migrate<T extends Quoting>(record: T): T {
  const outputs = [...new Set(textsOf(record).flatMap((text) => OUTPUT.exec(text)?.[1] ?? []))];
  return record.quoted !== undefined || outputs.length === 0 ? record : { ...record, quoted: { outputs } };
}
