// "npm test", "npm run test:full" and "npm run test:release". It runs from source, because nothing is built yet.
import { readFileSync, writeFileSync } from 'node:fs';
import { forgetClientSettings, LabError } from '@skep/testing';
import { describeOverruns } from './budget.ts';
import { parseTable, toRecord, toTable, withLabFiles } from './durations.ts';
import { ROOT } from './program.ts';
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

  --record   if the run passes, write its times to tools/suite/durations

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
  const result = await runSuite(suite, subjects);
  const recordFile = `${ROOT}/tools/suite/durations/${suite}.txt`;
  const recorded = parseTable(readFileSync(recordFile, 'utf8'));
  const failsOnSkip = !['', 'false', '0'].includes(process.env['SKEP_FAIL_ON_SKIP'] ?? '');
  const { text, hasPassed } = summarize(result, { failsOnSkip, overruns: describeOverruns(result, recorded) });
  if (hasPassed && args.includes('--record')) {
    const record = subjects.length === 0 ? toRecord(result) : withLabFiles(recorded, result);
    writeFileSync(recordFile, `${toTable(record).join('\n')}\n`);
  }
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
