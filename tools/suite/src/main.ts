// "npm test", "npm run test:full" and "npm run test:release". It runs from source, because nothing is built yet.
import { forgetClientSettings, LabError } from '@skep/testing';
import type { Suite } from './subjects.ts';
import { runSuite, subjectsOf } from './suite-run.ts';
import { summarize } from './summary.ts';

const COMMANDS: Readonly<Record<Suite, string>> = {
  quick: 'npm test',
  full: 'npm run test:full',
  release: 'npm run test:release',
};

function helpOf(suite: Suite): string {
  const lists = Object.entries(COMMANDS).map(([one, command]) => `  ${command}: ${subjectsOf(one as Suite).join(' ')}`);
  return `Usage: ${COMMANDS[suite]} -- [--record] [SUBJECT...]

  --record   write the times of the lab's files to test/integration/durations.txt

Subjects:
${lists.join('\n')}
`;
}

async function main(suite: Suite, args: readonly string[]): Promise<number> {
  if (args.includes('--help') || args.includes('-h')) {
    process.stdout.write(helpOf(suite));
    return 0;
  }
  const subjects = args.filter((arg) => arg !== '--record');
  const unknown = subjects.find((subject) => !subjectsOf(suite).includes(subject));
  if (unknown !== undefined) {
    process.stderr.write(`"${COMMANDS[suite]}" has no subject or option "${unknown}".\n\n${helpOf(suite)}`);
    return 2;
  }
  forgetClientSettings();
  const steps = await runSuite({ suite, subjects, records: args.includes('--record') });
  const failsOnSkip = !['', 'false', '0'].includes(process.env['SKEP_FAIL_ON_SKIP'] ?? '');
  const { text, hasPassed } = summarize(steps, { seconds: process.uptime(), failsOnSkip });
  process.stdout.write(text);
  return hasPassed ? 0 : 1;
}

try {
  process.exitCode = await main(process.argv[2] as Suite, process.argv.slice(3));
} catch (error) {
  if (!(error instanceof LabError)) throw error;
  process.stderr.write(`${error.message}\n`);
  process.exitCode = 2;
}
