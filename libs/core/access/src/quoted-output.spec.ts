import { expect, it } from 'vitest';
import { withoutOutput, withoutUnrecognisedOutput, withQuotedOutput } from './quoted-output.ts';

const ROW = 'duplicate key (email)=(ann@example.com)';
const OLDER = `The restore command exited with code 1: ${ROW}. Check both.`;
const LONG = `${ROW} `.repeat(20);

it.each([
  ['any wording', `"${ROW}", said the loader. Try again.`, [ROW], '"<redacted>", said the loader. Try again.'],
  ['a quote that starts in another', 'Got one two three.', ['two three', 'one two'], 'Got <redacted>.'],
  ['a message that was cut', `Got ${LONG}`.slice(0, 300), ['key', LONG], 'Got <redacted>'],
])('hides the output in %s', (_, error, outputs, shown) => {
  const stored = withQuotedOutput({ error }, {}, outputs);
  expect(stored.error).toBe(error);
  expect(withoutOutput(stored)).toEqual({ error: shown, quoted: { outputs: outputs.map(() => '<redacted>') } });
});

it('stores no output that no message has', () => {
  expect(withQuotedOutput({ error: 'It failed' }, {}, [ROW, ''])).toEqual({ error: 'It failed' });
});

it('hides what an older leader has quoted in the same operation', () => {
  const begun = { parameters: { failure: OLDER } };
  const ended = withQuotedOutput({ ...begun, error: `${OLDER} Then came bob.` }, begun, ['bob']);
  expect(JSON.stringify(withoutOutput(ended))).not.toMatch(/ann@|bob/);
});

it('keeps only the output that an older manager would hide', () => {
  const notes = [OLDER, `The loader said ${ROW}.`];
  expect(withoutUnrecognisedOutput({ notes }, [ROW]).notes).toEqual([OLDER, 'The loader said <redacted>.']);
});
