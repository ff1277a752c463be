// Finds quoted output in the messages of releases up to 0.3.0, which have no field for it. The patterns describe what
// those releases have stored, so they must not change when a message is reworded.

/** How a message about a volume starts to quote a dump, restore or check command, a task or a container. */
const QUOTE_START = /(?:The|A copy of the) (?:\w+ )?(?:command|service|container)\b(?:(?!\. )[^:])*: /;
/** What a problem adds to such a message. */
const LAST_SUCCESS = / (?:None has succeeded|The last good one ended at [\w :-]+)\.$/;
/** How an update's status quotes the error of a task. */
const TASK_QUOTE = /\btask \w+ is \w+ \(.*/s;

/** Splits a message about a volume. Nothing marks the end of the output, so that includes any remedy after it. */
export function splitOlderMessage(text: string): readonly [before: string, output: string, after: string] {
  const start = QUOTE_START.exec(text);
  if (start === null) return [text, '', ''];
  const from = start.index + start[0].length;
  const until = Math.max(from, LAST_SUCCESS.exec(text)?.index ?? text.length);
  return [text.slice(0, from), text.slice(from, until), text.slice(until)];
}

/** The part about a task in the message of an update that has no `failureReason`. */
export function olderTaskQuoteOf(message: string): string | undefined {
  return TASK_QUOTE.exec(message)?.[0];
}
