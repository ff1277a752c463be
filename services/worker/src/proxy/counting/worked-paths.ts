// A new HAProxy process starts with empty tables. An update is failed only for errors on paths that have worked, so the
// worker copies the table of those paths at each reload.
import { ask } from '../haproxy/haproxy-socket.ts';
import { PATHS_TABLE } from '../render/render-counters.ts';

/** A line must fit into HAProxy's buffer of 16 KiB, and the command for one entry has about 60 bytes. */
const ENTRIES_PER_LINE = 200;

/** The table as HAProxy lists it. */
export function readWorkedPaths(socketPath: string): Promise<string> {
  return ask(socketPath, `show table ${PATHS_TABLE}`);
}

export async function writeWorkedPaths(socketPath: string, listing: string): Promise<void> {
  const commands = Array.from(
    listing.matchAll(/ key=(\d+) .* gpt0=(\d+)/g),
    ([, key, second]) => `set table ${PATHS_TABLE} key ${key} data.gpt0 ${second}`,
  );
  while (commands.length > 0) {
    // Not in a session, where versions differ in how many prompts answer a line with several commands.
    const answer = (await ask(socketPath, commands.splice(0, ENTRIES_PER_LINE).join(';'))).trim();
    if (answer !== '') throw new Error(`HAProxy refused entries of ${PATHS_TABLE}: ${answer.slice(0, 200)}`);
  }
}
