import { expect, it } from 'vitest';
import { isSameImage } from './same-image.ts';

/** "amd64=a arm64=b" is an index, and "a" a single manifest. */
function manifestOf(digest) {
  const manifests = digest.split(' ').map((entry) => {
    const [architecture, own] = entry.split('=');
    return { digest: own, ...(architecture && { platform: { os: 'linux', architecture } }) };
  });
  return { digest, text: JSON.stringify(digest.includes('=') ? { manifests } : { layers: [] }) };
}

it.each([
  ['amd64=a s390x=b unknown=c', 'amd64=a s390x=d unknown=e', 'x86_64', true],
  ['amd64=a', 'amd64=a s390x=b', 'amd64 arm64', true],
  ['a', 'amd64=a arm64=b', 'amd64', true],
  ['amd64=a arm64=b', 'amd64=a arm64=c', 'amd64 arm64', false],
  ['amd64=a', 'amd64=a arm64=b', 'amd64 arm64', false],
  ['arm=a arm=b', 'arm=a arm=c', 'arm', false],
  ['amd64=a =b', 'amd64=a =c', 'amd64', false],
  ['386=a', '386=b', 'amd64', false],
  ['a', 'b', 'amd64', false],
])('"%s" and "%s" are the same for %s: %s', (one, other, nodes, expected) => {
  const platforms = nodes.split(' ').map((architecture) => ({ os: 'linux', architecture }));
  expect(isSameImage(manifestOf(one), manifestOf(other), platforms)).toBe(expected);
});
