import { setImmediate } from 'node:timers/promises';
import type { ControlMethods } from '@skep/contracts';
import { anId, aService } from '@skep/objects/testing';
import { type CallContext, type RpcClient, RpcError } from '@skep/ports';
import { describe, expect, it } from 'vitest';
import { HAND_OVER_TIMEOUT_MS } from '../../cluster/raft/limits.ts';
import { ReplicationError } from '../../state/replicated-store.ts';
import { aCall, controlFixture, failureOf, OPEN_GUARD, operatorApiOf } from '../../../testing/control-fixture.ts';
import { LEADER_WAIT_MS_MAX, WAITING_WRITES_MAX } from './leader-wait.ts';

const FOLLOWING = {
  role: 'follower',
  isReadyLeader: false,
  leaderRaftId: 'a2',
  leaderAddress: '10.0.0.2:2377',
} as const;
const LEADERLESS = { ...FOLLOWING, leaderRaftId: '', leaderAddress: '' } as const;
const HANDING_OVER = new ReplicationError('not-leader', 'This manager is handing leadership over.');
const LEADING = { role: 'leader', isReadyLeader: true, leaderRaftId: 'a1', leaderAddress: '10.0.0.1:2377' } as const;

/** Two managers: the one that is called, and the other, which leads once the first does not. */
function twoManagers() {
  const here = controlFixture();
  const leader = controlFixture();
  const forwarded: CallContext[] = [];
  // What the gRPC client would do: the call arrives at the other with the first caller's identity.
  const client = {
    createService: (request, { forward }) => {
      const context = aCall({ ...(forward ?? {}), forwardedBy: anId('self') });
      forwarded.push(context);
      return leader.handlers.createService(request, context);
    },
  } as Pick<RpcClient<ControlMethods>, 'createService'> as RpcClient<ControlMethods>;
  const handlers = operatorApiOf(here.dependencies, { guard: OPEN_GUARD, leaderClient: () => client }).Control;
  const create = (context: CallContext = aCall()) => handlers.createService({ spec: aService().spec }, context);
  return { here, leader, forwarded, handlers, create };
}

describe('a write', () => {
  it('stays here while this manager leads', async () => {
    const { here, forwarded, create } = twoManagers();
    await create();
    expect(here.store.view.count('service')).toBe(1);
    expect(forwarded).toEqual([]);
  });

  it('goes to the leader once, with its caller’s identity', async () => {
    const { here, leader, forwarded, create } = twoManagers();
    here.store.setLeadership(FOLLOWING);
    const caller = { kind: 'certificate', nodeId: 'n', role: 'manager', clusterId: 'c' } as const;
    const { service } = await create(aCall({ caller }));
    expect(leader.store.view.get('service', service.id)).toEqual(service);
    expect(here.store.view.count('service')).toBe(0);
    expect(forwarded.map((context) => context.caller)).toEqual([caller]);
  });

  it('waits while leadership is handed over, and goes to the new leader', async () => {
    const { here, leader, create } = twoManagers();
    here.store.failNextProposal(HANDING_OVER);
    const created = create();
    await setImmediate();
    here.store.setLeadership(FOLLOWING);
    await created;
    expect(leader.store.view.count('service')).toBe(1);
    expect(here.store.subscriberCount + here.clock.sleeperCount).toBe(0);
  });

  it('stays here when the handover has failed', async () => {
    const { here, create } = twoManagers();
    here.store.failNextProposal(HANDING_OVER);
    const created = create();
    await setImmediate();
    expect(here.store.view.count('service')).toBe(0);
    here.clock.pass(HAND_OVER_TIMEOUT_MS);
    await created;
    expect(here.store.view.count('service')).toBe(1);
  });

  it('is sent again when the leader has refused it while handing over', async () => {
    const { here, leader, forwarded, create } = twoManagers();
    here.store.setLeadership(FOLLOWING);
    leader.store.failNextProposal(HANDING_OVER);
    const created = create();
    await setImmediate();
    expect(forwarded).toHaveLength(1);
    here.store.setLeadership({ term: 2 });
    await created;
    expect(leader.store.view.count('service')).toBe(1);
  });

  it.each(['outcome-unknown', 'no-quorum', 'stopped'] as const)(
    'is not sent again when the leader’s answer is %s',
    async (code) => {
      const { here, leader, forwarded, create } = twoManagers();
      here.store.setLeadership(FOLLOWING);
      leader.store.failNextProposal(new ReplicationError(code, 'Because.'));
      expect((await failureOf(create())).message).toContain('Because.');
      expect(forwarded).toHaveLength(1);
    },
  );

  it('that the leader may have done before the connection to it was lost is not called undone', async () => {
    const { here, leader } = twoManagers();
    here.store.setLeadership(FOLLOWING);
    const createService: RpcClient<ControlMethods>['createService'] = async (request) => {
      await leader.handlers.createService(request, aCall());
      throw new RpcError('unavailable', 'The connection to 10.0.0.2:2377 was lost.', { isInterrupted: true });
    };
    const leaderClient = () => ({ createService }) as RpcClient<ControlMethods>;
    const handlers = operatorApiOf(here.dependencies, { leaderClient }).Control;
    const failure = await failureOf(handlers.createService({ spec: aService().spec }, aCall()));
    expect(failure.code).toBe('unknown');
    expect(failure.message).toBe(
      'The connection to 10.0.0.2:2377 was lost. The change may still be applied. Check before you repeat it.',
    );
  });

  it('is not passed on a second time, nor does it wait: whoever passed it on is told', async () => {
    const { here, forwarded, create } = twoManagers();
    for (const leadership of [FOLLOWING, LEADERLESS]) {
      here.store.setLeadership(leadership);
      const refused = create(aCall({ forwardedBy: anId('m2') }));
      await expect(refused).rejects.toMatchObject({ code: 'unavailable', notLeader: true });
    }
    expect(forwarded).toEqual([]);
  });

  it('is not sent again when it is not known what became of it', async () => {
    const { here, forwarded, create } = twoManagers();
    const missing = here.store.members().filter((member) => !member.reachable);
    here.store.failNextProposal(new ReplicationError('outcome-unknown', 'Leadership was lost.', missing));
    expect(await failureOf(create())).toEqual({
      code: 'unknown',
      message: expect.stringMatching(
        /Check before you repeat it\. Unreachable managers: .*\(10\.0\.0\.2:2377\)/,
      ) as unknown,
    });
    expect(forwarded).toEqual([]);
  });

  it('waits for an election and goes where it ends', async () => {
    const { here, leader, create } = twoManagers();
    here.store.setLeadership(LEADERLESS);
    const elsewhere = create();
    here.store.setLeadership({ term: 2 });
    here.store.setLeadership(FOLLOWING);
    await elsewhere;
    expect(leader.store.view.count('service')).toBe(1);
    here.store.setLeadership(LEADERLESS);
    const hither = create();
    here.store.setLeadership(LEADING);
    await hither;
    expect(here.store.view.count('service')).toBe(1);
    expect(here.store.subscriberCount + here.clock.sleeperCount).toBe(0);
  });

  it('gives up when nobody is elected, and names the managers that do not answer', async () => {
    const { here, create } = twoManagers();
    here.store.setLeadership(LEADERLESS);
    const created = failureOf(create());
    here.clock.pass(LEADER_WAIT_MS_MAX);
    expect(await created).toEqual({
      code: 'unavailable',
      message: expect.stringContaining('(10.0.0.2:2377)') as unknown,
    });
    expect(here.store.subscriberCount).toBe(0);
  });

  it('is refused at once while the quorum is lost, and as soon as that is known', async () => {
    const { here, create } = twoManagers();
    here.store.setLeadership(LEADERLESS);
    const waiting = failureOf(create());
    here.store.setLeadership({ isQuorumLost: true });
    const refusal = { code: 'unavailable', message: expect.stringContaining('(10.0.0.2:2377)') as unknown };
    expect(await waiting).toEqual(refusal);
    expect(await failureOf(create())).toEqual(refusal);
    expect(here.store.subscriberCount + here.clock.sleeperCount).toBe(0);
  });

  it('is refused at once while too many wait for a leader', async () => {
    const { here, create } = twoManagers();
    here.store.setLeadership(LEADERLESS);
    const waiting = Array.from({ length: WAITING_WRITES_MAX }, () => failureOf(create()));
    expect(await failureOf(create())).toEqual({
      code: 'resource-exhausted',
      message: `Too many changes are waiting for a leader (${WAITING_WRITES_MAX}). Try again later.`,
    });
    here.clock.pass(LEADER_WAIT_MS_MAX);
    await Promise.all(waiting);
    const next = create();
    here.store.setLeadership(LEADING);
    await next;
    expect(here.store.view.count('service')).toBe(1);
  });

  it('waits no longer than its caller', async () => {
    const { here, create } = twoManagers();
    here.store.setLeadership(LEADERLESS);
    const created = failureOf(create(aCall({ deadlineAtMs: here.clock.nowMs + 10 })));
    here.clock.pass(10);
    expect((await created).code).toBe('unavailable');
    const leaving = new AbortController();
    const abandoned = failureOf(create(aCall({ signal: leaving.signal })));
    leaving.abort();
    expect((await abandoned).code).toBe('unavailable');
  });

  it('fails as the leader’s answer does', async () => {
    const { here, leader, create } = twoManagers();
    here.store.setLeadership(FOLLOWING);
    leader.store.seed({ action: 'create', kind: 'service', object: aService() });
    expect((await failureOf(create())).code).toBe('already-exists');
  });
});

describe('a read', () => {
  it('is answered here, also without leading', async () => {
    const { here, forwarded, handlers } = twoManagers();
    here.store.setLeadership(FOLLOWING);
    expect((await handlers.getNode({ reference: 'self' }, aCall())).node.id).toBe(anId('self'));
    expect(forwarded).toEqual([]);
  });
});
