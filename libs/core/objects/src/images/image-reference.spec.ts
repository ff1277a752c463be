import { describe, expect, it } from 'vitest';
import { parseImageReference, withDefaultTag } from './image-reference.ts';

const DIGEST = `sha256:${'0123456789abcdef'.repeat(4)}`;

describe('parseImageReference', () => {
  it.each([
    ['nginx', { domain: '', path: 'nginx', tag: '', digest: '' }],
    ['library/nginx:1.27', { domain: '', path: 'library/nginx', tag: '1.27', digest: '' }],
    ['localhost:5000/a/b', { domain: 'localhost:5000', path: 'a/b', tag: '', digest: '' }],
    ['registry.example.com/a:x@' + DIGEST, { domain: 'registry.example.com', path: 'a', tag: 'x', digest: DIGEST }],
    ['a__b/c--d.e', { domain: '', path: 'a__b/c--d.e', tag: '', digest: '' }],
  ])('takes %j apart', (text, want) => {
    expect(parseImageReference(text)).toEqual(want);
  });

  it.each(['', 'Nginx', 'a b', 'a:', 'a@', 'a@sha256:12', 'a//b', '/a', 'a/', ':x', '-a', 'a:.x', 'a'.repeat(256)])(
    'refuses %j',
    (text) => {
      expect(parseImageReference(text)).toBeUndefined();
    },
  );
});

describe('withDefaultTag', () => {
  it('adds latest only where there is neither tag nor digest', () => {
    expect(withDefaultTag('localhost:5000/web')).toBe('localhost:5000/web:latest');
    expect(withDefaultTag('web:1')).toBe('web:1');
    expect(withDefaultTag(`web@${DIGEST}`)).toBe(`web@${DIGEST}`);
    expect(withDefaultTag('Not An Image')).toBe('Not An Image');
  });
});
