import type { Logger, PacketFilter } from '@skep/ports';
import { describe, expect, it, vi } from 'vitest';
import type { Gateway } from '../model/gateways.ts';
import { AttemptTimeout, renderContainerTimeouts, renderHostTimeouts } from './attempt-timeout.ts';

const plain: Gateway = { bridge: 'skep-gw0', network: 'a', label: 'a', subnet: '10.9.0.0/20', address: '10.9.0.1' };
const dual: Gateway = { ...plain, address: '10.9.16.1', ipv6: { subnet: 'fd00::/64', gateway: 'fd00::1' } };

describe('conntrack timeouts', () => {
  it('wait for late answers from a virtual IP, by TCP and UDP', () => {
    const { body } = renderContainerTimeouts();
    expect(body).toContain('close_wait : 432000');
    expect(body).toContain('unreplied : 300');
  });

  it('wait for late answers on every path to a published port', () => {
    const [policy, leaving, arriving] = renderHostTimeouts([plain, dual]).body.split('  chain ');
    expect(policy).toContain('close_wait : 3600');
    expect(leaving).toContain('oifname { "skep-ing0", "skep-gw0", "skep-gw6", "skep-lo0" }');
    for (const relay of ['ip daddr 10.9.0.1 ', 'ip daddr 10.9.16.1 ', 'ip6 daddr fd00::1 ']) {
      expect(leaving).toContain(relay);
      expect(arriving).toContain(relay);
    }
  });

  it('are loaded again on the host only when its gateways change', async () => {
    const replaceTables = vi.fn();
    const filter = { replaceTables } as unknown as PacketFilter;
    const timeouts = new AttemptTimeout({ filter, logger: {} as Logger, onDrift: () => {} });
    const { signal } = new AbortController();
    for (const gateways of [[plain], [plain], [plain, dual]]) await timeouts.reconcileHost(gateways, false, signal);
    expect(replaceTables).toHaveBeenCalledTimes(2);
  });
});
