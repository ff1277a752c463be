import { expect, it } from 'vitest';
import { describeErrors, MISSING_REPOSITORY } from './restic-output.ts';

const MISSING = `Fatal: unable to open config file\n${MISSING_REPOSITORY}\n/repository`;

it.each([
  ['0.14', MISSING.split('\n'), 'unable to open config file'],
  ['0.18', [JSON.stringify({ message_type: 'exit_error', message: MISSING })], 'unable to open config file'],
  ['0.14', ['{"message_type":"error","error":{"Op":"read"},"item":"/data/a"}'], 'cannot process /data/a'],
  ['0.18', ['{"message_type":"error","error":{"message":"read a: denied"},"item":"/data/a"}'], 'read a: denied'],
])('gives an error of restic %s as plain text', (_version, lines, text) => {
  expect(describeErrors(lines)).toBe(text);
});
