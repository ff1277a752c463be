import type { ProbeNetwork } from '@skep/contracts';
import { VirtualClock } from '@skep/testing';
import { describe, expect, it, vi } from 'vitest';
import { reportLimitMs } from './bounded-checks.ts';
import { finding } from './finding.ts';
import { NetworkDoctor, type NetworkDoctorDependencies } from './network-doctor.ts';

const request: ProbeNetwork = { probeId: 'p', port: 7792, durationMs: 1_000, targets: [], managerAddresses: [] };
const never = () => new Promise<never>(() => {});

function aDoctor(over: { host?: object; digests?: () => Promise<unknown> } = {}) {
  const clock = new VirtualClock();
  const host = {
    filterRules: async () => '-P INPUT DROP\n',
    ensureChainRules: vi.fn(async () => {}),
    removeChainRules: vi.fn(async () => {}),
    addresses: async () => [],
    ...over.host,
  };
  const facts = {
    ...{ nodeId: 'n1', nodeAddress: '192.0.2.1', meshIndex: 0, vxlanPort: 0, underlayMtuBytes: 1500 },
    ...{ publishFindings: [], engineConflicts: new Map(), nameFailures: new Map(), problems: ['nft said no'] },
  };
  const doctor = new NetworkDoctor({
    host,
    clock,
    logger: { warn: () => {} },
    filter: { hostRules: async () => '' },
    filterPlane: { digests: over.digests ?? (async () => ({ found: 'a', wanted: 'a' })), accelerator: {} },
    containerDoctor: { diagnose: async () => [finding('container-names', 'error', '', '')] },
    encryption: {},
    facts: () => facts,
  } as unknown as NetworkDoctorDependencies);
  return { doctor, clock, host };
}

describe("a node's network report", () => {
  it('reports a failed pass as an error', async () => {
    const { findings } = await aDoctor().doctor.probe(request, new AbortController().signal);
    expect(findings).toContainEqual(expect.objectContaining({ severity: 'error', message: 'nft said no' }));
  });

  it('arrives in time with the other results when one check hangs', async () => {
    const { doctor, clock, host } = aDoctor({ digests: never });
    const probing = doctor.probe(request, new AbortController().signal);
    await vi.waitFor(() => expect(host.removeChainRules).toHaveBeenCalled());
    await clock.advance(reportLimitMs(request));
    const { findings } = await probing;
    expect(findings.map(({ code }) => code)).toContain('container-names');
    const message = 'The check of the loaded rules did not finish in time.';
    expect(findings).toContainEqual(expect.objectContaining({ severity: 'warning', message }));
  });

  it('continues when a firewall rule cannot be added, and still removes the probe rules', async () => {
    const { doctor, host } = aDoctor({ host: { ensureChainRules: () => Promise.reject(new Error('locked')) } });
    const { findings, rulesDigest } = await doctor.probe(request, new AbortController().signal);
    expect(findings.map(({ message }) => message)).toContain('The check of the firewall failed: locked');
    expect([rulesDigest, host.removeChainRules.mock.calls.length]).toEqual(['a', 1]);
  });

  it('removes its rules after an abort, waiting for a slow insertion and retrying on failure', async () => {
    const inserted = Promise.withResolvers<void>();
    const removeChainRules = vi.fn().mockRejectedValueOnce(new Error('locked'));
    const { doctor } = aDoctor({ host: { ensureChainRules: () => inserted.promise, removeChainRules } });
    const abort = new AbortController();
    const probing = doctor.probe(request, abort.signal);
    abort.abort();
    await probing;
    expect(removeChainRules).not.toHaveBeenCalled();
    inserted.resolve();
    await vi.waitFor(() => expect(removeChainRules).toHaveBeenCalledTimes(2));
    expect(removeChainRules.mock.lastCall?.[2]).toMatchObject({ aborted: false });
  });
});
