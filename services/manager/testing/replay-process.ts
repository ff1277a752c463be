/** A manager's applying as a process of its own: applies a recorded directory and writes the snapshot to its output. */
import { replayRecorded, snapshotBytes } from './recorded-log.ts';

const [directory = ''] = process.argv.slice(2);
process.stdout.write(await snapshotBytes(await replayRecorded(directory)));
// Said so that the test knows that the processes did differ.
process.stderr.write(
  JSON.stringify([new Intl.Collator().resolvedOptions().locale, new Date(0).getHours(), Date.now()]),
);
