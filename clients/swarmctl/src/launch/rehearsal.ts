import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { compileCodecs, withEmptyAnswers } from '@skep/adapter-grpc/rehearsal';
import { escapingSink, type Terminal } from '../cli/terminal.ts';
import { run } from '../program.ts';

/**
 * The help of a group loads all of its commands. Whatever these leave in a module's variables is the same in every
 * later process, so none of them may read a user's file or draw a random number.
 */
const COMMANDS = ['service --help', 'stack --help', 'service ls', 'stack ls', 'node ls', 'status'];
const COMPOSE =
  'services:\n  web:\n    image: "web:1"\n    ports: ["80:80"]\n    volumes: [data:/data]\nvolumes:\n  data:\n';
/** The messages whose codecs are compiled explicitly, with nested ones, because the empty answers contain none. */
const MESSAGES = ['Service', 'Task', 'Node', 'GetClusterResponse'];

/** Runs the everyday commands without a manager and without output, so that a snapshot has their code compiled. */
export async function rehearse(): Promise<void> {
  const directory = mkdtempSync(`${tmpdir()}/swarmctl-`);
  const sink = escapingSink({ writeRaw: () => undefined, isTty: false, columns: 120, rows: undefined });
  const environment = { SKEP_HOST: `unix://${directory}/manager.sock` };
  const terminal: Partial<Terminal> = { out: sink, err: sink, environment, now: Date.now, endOnBrokenPipe() {} };
  writeFileSync(`${directory}/compose.yaml`, COMPOSE);
  const commands = [...COMMANDS.map((line) => line.split(' ')), ['stack', 'config', '-c', `${directory}/compose.yaml`]];
  await withEmptyAnswers(`${directory}/manager.sock`, async () => {
    for (const command of commands) await run(command, terminal as Terminal);
  }).finally(() => rmSync(directory, { recursive: true }));
  compileCodecs(MESSAGES);
}
