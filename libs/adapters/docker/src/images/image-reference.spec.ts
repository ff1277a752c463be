import { describe, expect, it } from 'vitest';
import { parseImageReference } from './image-reference.ts';

describe('an image reference', () => {
  const digest = 'sha256:41440d5cf7e3fef1e1ef3f513a266e2b2527a0671a5885736709b96ed12c1126';
  const table = [
    { title: 'without a tag means latest', image: 'web', want: { name: 'web', tag: 'latest' } },
    { title: 'with a tag', image: 'team/web:2', want: { name: 'team/web', tag: '2' } },
    { title: "keeps a registry's port", image: 'host:5000/web', want: { name: 'host:5000/web', tag: 'latest' } },
    { title: 'with port and tag', image: 'host:5000/web:2', want: { name: 'host:5000/web', tag: '2' } },
    { title: 'with a digest', image: `web@${digest}`, want: { name: 'web', tag: digest } },
    { title: 'with tag and digest means the digest', image: `web:2@${digest}`, want: { name: 'web', tag: digest } },
  ];
  for (const { title, image, want } of table) {
    it(title, () => expect(parseImageReference(image)).toEqual(want));
  }
});
