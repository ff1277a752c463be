import { mkdir, mkdtemp, readdir, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { NodeCredentials, RpcServer } from '@skep/adapter-grpc';
import { type NodeState, StateDirectory } from '@skep/adapter-state-dir';
import { createJoinToken, parseJoinToken, rootDigest, X509Signer } from '@skep/adapter-x509';
import type { CaMethods, JoinRequest } from '@skep/contracts';
import type { KeyAndCertificate, Logger, Random } from '@skep/ports';
import { VirtualClock } from '@skep/testing';
import { afterEach, describe, expect, it, vi } from 'vitest';
import { ManagerList } from '../session/manager-list.ts';
import { hostOf, sourceAddressTowards, withPort } from '../../network/host/advertise-address.ts';
import { CertificateRenewal, renewalTime } from './certificate-renewal.ts';
import { Membership } from './membership.ts';

const silent: Logger = { debug: () => {}, info: () => {}, warn: () => {}, error: () => {}, child: () => silent };
const lowest: Random = { bytes: () => new Uint8Array(), nextInt: (low) => low, objectId: () => '' };
const DAY_MS = 24 * 60 * 60 * 1000;
const signal = new AbortController().signal;

const disposals: (() => Promise<void>)[] = [];
afterEach(async () => {
  for (const dispose of disposals.splice(0).reverse()) await dispose();
});

/** A real manager as far as certificates go: TLS, a root of its own, and tokens made for it. */
async function startAuthority(former?: KeyAndCertificate) {
  const signer = new X509Signer();
  const root = former ?? (await signer.createRoot('test', Date.now()));
  const request = await signer.createRequest();
  const validity = { nowMs: Date.now(), durationMs: DAY_MS };
  const subject = { nodeId: 'm1', role: 'manager', clusterId: 'c1' } as const;
  const certificatePem = await signer.issue(root, request.requestPem, subject, validity);
  const rootCertificatePem = root.certificatePem;
  const identity = { rootCertificatePem, certificatePem, privateKeyPem: request.privateKeyPem };
  const callers: string[] = [];
  const server = new RpcServer({ logger: silent });
  server.addService<CaMethods>(
    'Ca',
    {
      confirmRoot: async () => ({}),
      getRootCertificate: async () => ({ certificate: rootCertificatePem }),
      issueNodeCertificate: async ({ certificateRequest }, { caller }) => {
        callers.push(caller.kind === 'certificate' ? `renewal by ${caller.nodeId}` : caller.kind);
        const node = { nodeId: 'w1', role: 'worker', clusterId: 'c1' } as const;
        // Each certificate is dated a minute after the previous one, so that it counts as newer.
        const nowMs = Date.now() + callers.length * 60_000;
        const certificate = await signer.issue(root, certificateRequest, node, { nowMs, durationMs: DAY_MS });
        return { ...node, certificate, rootCertificate: rootCertificatePem, managerAddresses: [address] };
      },
    },
    () => undefined,
  );
  const listener = await server.listenTls({ address: '127.0.0.1:0', credentials: new NodeCredentials(identity) });
  const address = `127.0.0.1:${listener.port}`;
  disposals.push(async () => await server.stop(0));
  return { root, address, callers, token: createJoinToken(rootCertificatePem, new Uint8Array(16).fill(1)) };
}

async function createMachine() {
  const folder = await mkdtemp(join(tmpdir(), 'skep-machine-'));
  disposals.push(async () => await rm(folder, { recursive: true, force: true }));
  const state = await StateDirectory.open(folder);
  const members: NodeState[] = [];
  const managers: (readonly string[])[] = [];
  const machine = { cleared: [] as string[], obstacle: '', refusal: '' };
  const membership = new Membership({
    state,
    signer: new X509Signer(),
    tokens: { parse: parseJoinToken, rootDigest },
    hostname: 'w1',
    advertiseAddress: '',
    localAddresses: () => [{ interfaceName: 'eth0', address: '10.0.0.5' }],
    machineNetworks: () => [],
    onMember: (member) => members.push(member),
    onManagers: (addresses) => managers.push(addresses),
    leaveAsManager: async (force) => {
      if (!force) throw new Error(machine.refusal);
    },
    clearMachine: async ({ nodeId }) => {
      if (machine.obstacle !== '') throw new Error(machine.obstacle);
      machine.cleared.push(nodeId);
    },
  });
  return { state, membership, members, managers, machine };
}

function joinRequest(change: Partial<JoinRequest>): JoinRequest {
  return { managerAddresses: [], token: '', advertiseAddress: '', listenAddress: '', ...change };
}

describe('joining a cluster', () => {
  it('gives the machine an identity that it still has after a restart', async () => {
    const { address, token } = await startAuthority();
    const { membership, members, state } = await createMachine();
    const request = joinRequest({ managerAddresses: [address], token, advertiseAddress: '10.0.0.5' });
    const { settings } = await membership.join(request, 10_000, signal);
    expect(settings).toEqual({
      nodeId: 'w1',
      clusterId: 'c1',
      role: 'worker',
      managerAddresses: [address],
      advertiseAddress: '10.0.0.5:2377',
      listenAddress: '',
      isPortAutomatic: true,
    });
    expect(members.length).toBe(1);
    expect((await state.loadIdentity())?.settings).toEqual(settings);
  });

  it('finds the address that leads to the managers when none is given', async () => {
    const { address, token } = await startAuthority();
    const { membership } = await createMachine();
    const { settings } = await membership.join(joinRequest({ managerAddresses: [address], token }), 10_000, signal);
    expect(settings.advertiseAddress).toBe('127.0.0.1:2377');
  });

  it('is refused to a machine that is a member', async () => {
    const { address, token } = await startAuthority();
    const { membership, members } = await createMachine();
    const request = joinRequest({ managerAddresses: [address], token });
    await membership.join(request, 10_000, signal);
    membership.noteAnswered(token);
    await expect(membership.join(request, 10_000, signal)).rejects.toMatchObject({ code: 'failed-precondition' });
    expect(members.length).toBe(1);
  });

  it('can be repeated with the same token while it runs, and until its caller has had the answer', async () => {
    const { address, token, callers } = await startAuthority();
    const { membership, members } = await createMachine();
    const request = joinRequest({ managerAddresses: [address], token });
    const [first, second] = await Promise.all([1, 2].map(() => membership.join(request, 10_000, signal)));
    expect([second, members.length, callers.length]).toEqual([first, 1, 1]);
    await expect(membership.join({ ...request, token: `${token}x` }, 10_000, signal)).rejects.toThrow('already node');
  });

  it('leaves an address that can be set later, but not to a reserved one', async () => {
    const { address, token } = await startAuthority();
    const { membership, state } = await createMachine();
    await expect(membership.setAddress('eth0')).rejects.toThrow('not part of a cluster');
    await membership.join(
      joinRequest({ managerAddresses: [address], token, advertiseAddress: '203.0.113.5' }),
      10_000,
      signal,
    );
    await expect(membership.setAddress('10.198.0.4')).rejects.toThrow('overlaps 10.198.0.0/16');
    expect(await state.loadSettings()).toMatchObject({
      advertiseAddress: '203.0.113.5:2377',
      isAddressTranslated: true,
    });
    expect(await membership.setAddress('eth0')).toMatchObject({ advertiseAddress: '10.0.0.5:2377', translated: false });
    expect(await state.loadSettings()).toMatchObject({ addressInterface: 'eth0' });
  });

  it('needs a token, unless another process of the machine has an identity by now', async () => {
    const { address, token } = await startAuthority();
    const { membership, state, members } = await createMachine();
    await expect(membership.join(joinRequest({}), 1_000, signal)).rejects.toMatchObject({
      code: 'failed-precondition',
    });
    const other = await createMachine();
    await other.membership.join(joinRequest({ managerAddresses: [address], token }), 10_000, signal);
    const identity = await other.state.loadIdentity();
    if (identity !== undefined) await state.saveIdentity(identity);
    expect((await membership.join(joinRequest({}), 1_000, signal)).settings.nodeId).toBe('w1');
    expect(members.length).toBe(1);
  });

  it('is refused by a token of another cluster, before any secret leaves the machine', async () => {
    const { address, callers } = await startAuthority();
    const { token } = await startAuthority();
    const { membership } = await createMachine();
    const joining = membership.join(joinRequest({ managerAddresses: [address], token }), 5_000, signal);
    await expect(joining).rejects.toMatchObject({ code: 'wrong-cluster' });
    expect(callers).toEqual([]);
  });
});

describe('finding the cluster at other addresses', () => {
  it('keeps the identity, and remembers where the managers are', async () => {
    const { address, token, root } = await startAuthority();
    const { membership, state, members, managers } = await createMachine();
    const joined = await membership.join(joinRequest({ managerAddresses: [address], token }), 10_000, signal);
    const moved = await startAuthority(root);
    const { settings } = await membership.rejoin([moved.address], 10_000, signal);
    expect(settings).toEqual({ ...joined.settings, managerAddresses: [moved.address] });
    expect(await state.loadIdentity()).toEqual({ settings, certificates: joined.certificates });
    expect([managers, members.length, moved.callers]).toEqual([[[moved.address]], 1, ['renewal by w1']]);
  });

  it('changes nothing when another cluster is there', async () => {
    const { address, token } = await startAuthority();
    const { membership, state, managers } = await createMachine();
    const joined = await membership.join(joinRequest({ managerAddresses: [address], token }), 10_000, signal);
    const other = await startAuthority();
    const message =
      'Cannot find the cluster: ' +
      `the manager at ${other.address} belongs to another cluster; node w1 belongs to c1.`;
    await expect(membership.rejoin([other.address], 5_000, signal)).rejects.toMatchObject({
      code: 'wrong-cluster',
      message,
    });
    expect([managers, other.callers, await state.loadIdentity()]).toEqual([[], [], joined]);
  });

  it('is refused to a machine that is in none', async () => {
    const { membership } = await createMachine();
    const rejoining = membership.rejoin(['127.0.0.1:1'], 1_000, signal);
    await expect(rejoining).rejects.toMatchObject({
      code: 'failed-precondition',
      message: expect.stringMatching(/not part of a cluster/) as unknown,
    });
  });
});

describe('leaving a cluster', () => {
  it('frees the machine, which can join again', async () => {
    const { address, token } = await startAuthority();
    const { membership, state, members, machine } = await createMachine();
    const request = joinRequest({ managerAddresses: [address], token });
    await membership.join(request, 10_000, signal);
    expect(await membership.leave(false)).toEqual({ nodeId: 'w1', clusterId: 'c1', role: 'worker' });
    expect([machine.cleared, membership.current, await state.loadIdentity()]).toEqual([['w1'], undefined, undefined]);
    await expect(membership.leave(false)).rejects.toMatchObject({
      code: 'failed-precondition',
      message: expect.stringMatching(/not part of a cluster/) as unknown,
    });
    await membership.join(request, 10_000, signal);
    expect(members.length).toBe(2);
  });

  it('is complete only when what the node had is removed; no other node begins before', async () => {
    const { address, token } = await startAuthority();
    const { membership, state, members, machine } = await createMachine();
    const request = joinRequest({ managerAddresses: [address], token });
    await membership.join(request, 10_000, signal);
    machine.obstacle = 'the engine is away';
    const message = expect.stringMatching(
      /has left its cluster, but the cleanup of node w1 failed: the engine is away/,
    );
    await expect(membership.leave(false)).rejects.toMatchObject({ code: 'unavailable', message });
    expect(await state.loadIdentity()).toBeUndefined();
    await expect(membership.join(request, 10_000, signal)).rejects.toMatchObject({ message });
    machine.obstacle = '';
    await membership.leave(false);
    expect([machine.cleared, members.length]).toEqual([['w1'], 1]);
  });

  it('changes nothing on a manager that may not go', async () => {
    const { address, token } = await startAuthority();
    const { membership, state, machine } = await createMachine();
    await membership.join(joinRequest({ managerAddresses: [address], token }), 10_000, signal);
    await state.updateSettings({ role: 'manager' });
    machine.refusal = 'it is the only manager';
    await expect(membership.leave(false)).rejects.toThrow('it is the only manager');
    expect([machine.cleared, membership.current?.settings.nodeId]).toEqual([[], 'w1']);
    expect(await membership.leave(true)).toMatchObject({ role: 'manager' });
  });
});

describe('renewing the certificate', () => {
  it('happens between half and four fifths of its validity', () => {
    const validity = { fromMs: 1_000, untilMs: 2_000 };
    expect([renewalTime(validity, 0), renewalTime(validity, 1)]).toEqual([1_500, 1_800]);
  });

  async function startRenewal(clockAheadMs = 0) {
    const authority = await startAuthority();
    const { membership, state } = await createMachine();
    const { address, token } = authority;
    const member = await membership.join(joinRequest({ managerAddresses: [address], token }), 10_000, signal);
    const credentials = new NodeCredentials(member.certificates);
    const clock = new VirtualClock();
    const renewal = new CertificateRenewal({
      credentials,
      state,
      managers: new ManagerList([address]),
      signer: new X509Signer(),
      // The wall clock of now, moved on by virtual time.
      clock: {
        monotonicMs: () => clock.monotonicMs(),
        wallTimeMs: () => startedAtMs + clock.monotonicMs(),
        sleep: (durationMs, until) => {
          pauses.push(durationMs);
          return clock.sleep(durationMs, until);
        },
      },
      random: lowest,
      logger: silent,
    });
    const startedAtMs = Date.now() + clockAheadMs;
    const pauses: number[] = [];
    const stop = new AbortController();
    const running = renewal.run(stop.signal);
    disposals.push(async () => {
      stop.abort();
      await running;
    });
    const updated = new Promise<void>((resolve) => credentials.onUpdate(resolve));
    return { ...authority, clock, pauses, credentials, state, updated, joinedWith: member.certificates };
  }

  it('asks with the certificate that is held, and keeps the new one', async () => {
    const { clock, updated, callers, state, credentials, joinedWith } = await startRenewal();
    await clock.advance(DAY_MS * 0.49);
    expect(callers).toEqual(['anonymous']);
    await clock.advance(DAY_MS * 0.02);
    await updated;
    expect(callers).toEqual(['anonymous', 'renewal by w1']);
    expect(credentials.identity.certificatePem).not.toBe(joinedWith.certificatePem);
    expect((await state.loadIdentity())?.certificates).toEqual(credentials.identity);
  });

  it('pauses longer and longer when a clock that is ahead makes every new certificate look old', async () => {
    const { clock, pauses, callers } = await startRenewal(DAY_MS * 2);
    await vi.waitFor(() => expect(pauses).toEqual([5_000]), 60_000);
    await clock.advance(5_000);
    await vi.waitFor(() => expect(pauses).toEqual([5_000, 10_000]), 60_000);
    expect(callers).toEqual(['anonymous', 'renewal by w1', 'renewal by w1']);
  });

  it('takes up what the manager process of the machine has renewed', async () => {
    const { clock, updated, callers, state, credentials, address, token } = await startRenewal();
    const other = await createMachine();
    await other.membership.join(joinRequest({ managerAddresses: [address], token }), 10_000, signal);
    const renewed = (await other.state.loadIdentity())?.certificates;
    if (renewed !== undefined) await state.saveCertificates(renewed);
    await clock.advance(DAY_MS * 0.51);
    await updated;
    expect(callers).toEqual(['anonymous', 'anonymous']);
    expect(credentials.identity).toEqual(renewed);
  });
});

describe('addresses', () => {
  it('are taken apart and completed', () => {
    expect([hostOf('10.0.0.1:2377'), hostOf('10.0.0.1')]).toEqual(['10.0.0.1', '10.0.0.1']);
    expect([withPort('10.0.0.1'), withPort('10.0.0.1:99')]).toEqual(['10.0.0.1:2377', '10.0.0.1:99']);
  });

  it('of this machine are found by the way to another', async () => {
    expect(await sourceAddressTowards('127.0.0.1:2377')).toBe('127.0.0.1');
  });

  it('of this machine are not found when the kernel refuses the route', async () => {
    await expect(sourceAddressTowards('127.255.255.255:2377')).rejects.toThrow('EACCES');
  });
});

it.each(['lock', 'log'])('joins without the %s that an interrupted restore has left', async (part) => {
  const { address, token } = await startAuthority();
  const { state, membership } = await createMachine();
  const restoring = await StateDirectory.open(state.path);
  if (part === 'log') await mkdir(join(state.raftPath, 'log'));
  else await restoring.lock.follow(`SWMKEY-1-${'A'.repeat(43)}`, async () => {});
  await restoring.ensureDataKey();
  await membership.join(joinRequest({ managerAddresses: [address], token }), 5_000, signal);
  expect([await state.lock.isLocked(), await readdir(state.raftPath)]).toEqual([false, []]);
});
