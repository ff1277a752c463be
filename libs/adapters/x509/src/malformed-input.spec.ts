import { checkParser, malformedText } from '@skep/testing/malformed';
import { expect, it } from 'vitest';
import { parseJoinToken } from './join-token.ts';

it('reads a join token only from text of that form', () => {
  const token = `SWMTKN-1-${'1'.repeat(50)}-${'2'.repeat(25)}`;
  expect(parseJoinToken(token)).toBeDefined();
  return checkParser(malformedText(token), (text) => {
    if (parseJoinToken(text) !== undefined) expect(text.trim()).toMatch(/^SWMTKN-1-[\da-z]{50}-[\da-z]{25}$/);
  });
});
