import { describe, expect, it } from 'vitest';
import { OLDEST_VERSIONS } from './machine-findings.ts';
import { summariseSystem, type SystemFacts, systemFindings } from './system-findings.ts';

const DAY_MS = 86_400_000;
const GIB = 2 ** 30;

const healthy: SystemFacts = {
  nowMs: 80 * DAY_MS,
  engine: { version: '29.7.0' },
  missingPrograms: [],
  versions: { nft: '1.0.6', iptables: '1.8.10', iproute2: '5.15.0', wg: '', Linux: '6.1.0' },
  missingFeatures: [],
  refusedRules: [],
  stateDisk: { usedBytes: 10 * GIB, totalBytes: 100 * GIB },
  imageDisk: { usedBytes: 88.1 * GIB, totalBytes: 100 * GIB },
  certificate: { fromMs: 0, untilMs: 100 * DAY_MS },
  rootCertificate: { fromMs: 0, untilMs: 7_000 * DAY_MS },
};

describe('the system checks', () => {
  it.each<[string, Partial<SystemFacts>, string[]]>([
    ['a healthy node', {}, []],
    ['an engine that is down, once', { engine: 'no socket', imageDisk: 'no socket' }, ['error engine-unusable']],
    ['an unknown engine', { engine: { version: '30.0.1' } }, ['warning engine-version']],
    ['an engine built from source', { engine: { version: 'dev' } }, []],
    ['a missing program', { missingPrograms: [{ name: 'nft', package: 'nftables' }] }, ['error tool-missing']],
    ['an old nft', { versions: { ...healthy.versions, nft: '0.9.8' } }, ['error tool-version']],
    ['an old kernel', { versions: { ...healthy.versions, Linux: '5.4.0-216-generic' } }, ['warning tool-version']],
    ['the oldest versions', { versions: OLDEST_VERSIONS }, []],
    [
      'rules that only some networks need',
      { refusedRules: [{ program: 'nft', purpose: 'IPv6', loss: 'No IPv6.', error: '' }] },
      ['warning rules-refused'],
    ],
    [
      'a missing module',
      { missingFeatures: [{ feature: 'VXLAN', modules: 'vxlan', error: '' }] },
      ['error kernel-module'],
    ],
    ['a disk that fills up', { imageDisk: { usedBytes: 90 * GIB, totalBytes: 100 * GIB } }, ['warning disk-space']],
    ['a full disk', { stateDisk: { usedBytes: 0.8 * GIB, totalBytes: GIB } }, ['error disk-space']],
    ['a disk that cannot be measured', { imageDisk: 'no such directory' }, ['warning disk-space']],
    ['an overdue renewal', { nowMs: 85 * DAY_MS }, ['warning certificate']],
    ['an expired certificate', { nowMs: 100 * DAY_MS }, ['error certificate']],
    ['a root that expires', { rootCertificate: { fromMs: 0, untilMs: 169 * DAY_MS } }, ['warning root-certificate']],
  ])('report %s', (_, facts, expected) => {
    expect(systemFindings({ ...healthy, ...facts }).map(({ severity, code }) => `${severity} ${code}`)).toEqual(
      expected,
    );
  });

  it('summarise the fuller disk', () => {
    expect(summariseSystem(healthy)).toEqual({
      engineVersion: '29.7.0',
      nftVersion: '1.0.6',
      kernelRelease: '6.1.0',
      diskUsedPercent: 89,
      certificateExpiresAtMs: 100 * DAY_MS,
    });
  });
});
