import { expect, it } from 'vitest';
import { baseImagesOf } from './base-images.ts';

it.each([
  ['FROM a\nFROM b:1 AS Build\nFROM build\nFROM scratch', ['a', 'b:1']],
  ['from --platform=$BUILDPLATFORM \\\n  a as a\nFROM a', ['a']],
  ['ARG NAME=a\nARG GIVEN=x\nARG BOTH="$NAME:${GIVEN}"\nFROM $BOTH', ['a:given']],
  ['ARG EMPTY\nARG GIVEN\nFROM ${EMPTY:-a}${GIVEN:+:1}', ['a:1']],
  ['FROM a:${GIVEN:-undeclared}', ['a:undeclared']],
  ['FROM a AS s\nCOPY --from=s x y\nCOPY --from=0 x y\nCOPY --chown=1 \\\n --from=b x y', ['a', 'b']],
  ['FROM a\nRUN --mount=type=bind,from=b,target=/b tool --from=c', ['a', 'b']],
  ['# syntax=front:1\n# FROM comment\nFROM a\nRUN <<EOF\nFROM heredoc\nEOF\n', ['front:1', 'a']],
  ['FROM\nFROM $NONE\nFROM Invalid\nnonsense', []],
])('finds the images in %j', (dockerfile, images) => {
  expect(baseImagesOf(dockerfile, new Map([['GIVEN', 'given']]))).toEqual(images);
});
