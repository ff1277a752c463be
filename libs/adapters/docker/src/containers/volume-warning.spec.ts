import { expect, it } from 'vitest';
import { volumeWarning } from './volume-warning.ts';

const plain = { driver: '', driverOptions: {}, labels: {}, noCopy: false, subpath: '' };
const nfs = { Driver: 'local', Options: { type: 'nfs', o: 'password=old' }, Labels: null };

it.each([
  [{}, undefined],
  [{ driver: 'local', driverOptions: nfs.Options, labels: { 'com.docker.stack.namespace': 'shop' } }, undefined],
  [{ driver: 'sshfs' }, 'driver ("local", not "sshfs")'],
  [{ driverOptions: { type: 'nfs', o: 'password=new' } }, 'option "o"'],
  [{ driverOptions: { type: 'nfs' }, labels: { tier: 'db' } }, 'option "o", label "tier"'],
])('compares a mount with %j to the volume that exists', (given, difference) => {
  const warning = volumeWarning('data', { ...plain, ...given }, nfs);
  expect(warning && /^volume "data" .* differs in (.*); /.exec(warning)?.[1]).toBe(difference);
});
