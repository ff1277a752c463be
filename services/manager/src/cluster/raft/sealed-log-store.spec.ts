import { join } from 'node:path';
import { readSealedJson } from '@skep/adapter-log-store';
import type { SnapshotMeta } from '@skep/raft';
import fc from 'fast-check';
import { afterEach, describe, expect, it } from 'vitest';
import { type MemberFile, readMemberFile, writeMemberFile } from './member-file.ts';
import { raftDirectoryOf } from './recovered-member.ts';
import { createLogStore, openSealedDirectory } from './sealed-log-store.ts';
import { DATA_KEY, leaderOf, simulatedDisk, TestCluster } from '../../../testing/test-cluster.ts';

const RAFT = '/raft';
const MEMBER: MemberFile = {
  raftId: 'a1',
  origin: 'bootstrapped',
  members: [{ raftId: 'a1', nodeId: 'n1', address: 'n1:2377', featureLevel: 1 }],
};

async function* stream(text: string): AsyncGenerator<Uint8Array> {
  yield Buffer.from(text);
}

describe('the member file', () => {
  it('opens after any steps with data keys, wherever the power fails', async () => {
    const step = fc.constantFrom('rotate', 'snapshot', 'restart', 'switch-autolock');
    const property = fc.asyncProperty(
      fc.integer(),
      fc.array(step, { minLength: 1, maxLength: 8 }),
      fc.nat(120),
      async (seed, steps, operations) => {
        const disk = simulatedDisk(seed);
        let isLocked = false;
        const lock = {
          seal: async (plain) => (isLocked ? Buffer.from(`locked ${Buffer.from(plain).toString('hex')}`) : plain),
          open: async (bytes) => {
            const [word, hex] = Buffer.from(bytes).toString().split(' ');
            return word === 'locked' ? Buffer.from(hex, 'hex') : bytes;
          },
        };
        const options = { dataKey: DATA_KEY, fileSystem: disk, lock, keepOldSnapshots: 0, segmentBytes: 2048 };
        const start = async () => {
          const logStore = await createLogStore(RAFT, options);
          await logStore.recover();
          return logStore;
        };
        await writeMemberFile(await openSealedDirectory(RAFT, options), MEMBER);
        let logStore = await start();
        let written = 0;
        disk.crashAfter(operations);
        try {
          for (const [number, one] of steps.entries()) {
            if (one === 'switch-autolock') isLocked = !isLocked;
            if (one === 'rotate' || one === 'switch-autolock')
              await logStore.rotateDataKey(new Uint8Array(32).fill(100 + number));
            if (one === 'restart') {
              await logStore.close();
              logStore = await start();
            }
            if (one !== 'snapshot') continue;
            written += 1;
            const entry = { index: written, term: 1, kind: 'normal', data: new Uint8Array(1) } as const;
            const hardState = { term: 1, vote: '', commit: written };
            await logStore.append({ entries: [entry], hardState, mustSync: true });
            const meta: SnapshotMeta = { index: written, term: 1, confState: { voters: ['a1'], learners: [] } };
            await logStore.saveSnapshot(meta, stream('state'));
            await logStore.compact(written);
          }
        } catch (error) {
          if (!disk.crashed) throw error;
        }
        await logStore.abandon();
        disk.restart();
        expect(await readMemberFile(await openSealedDirectory(RAFT, options))).toEqual(MEMBER);
        await (await start()).close();
        const { keys } = await openSealedDirectory(RAFT, options);
        const sealed = await readSealedJson(disk, `${RAFT}/member.json`, keys);
        expect(sealed?.isSealedWithCurrent).toBe(true);
      },
    );
    await fc.assert(property, { numRuns: Number(process.env['SKEP_PROPERTY_RUNS'] ?? 300) });
  });

  it('is sealed at the next start where an older program has left it plain', async () => {
    const disk = simulatedDisk(1);
    const options = { dataKey: DATA_KEY, fileSystem: disk };
    await (await disk.create(`${RAFT}/member.json`)).write(0, Buffer.from(JSON.stringify(MEMBER)));
    await (await createLogStore(RAFT, options)).abandon();
    const directory = await openSealedDirectory(RAFT, options);
    expect(await readSealedJson(disk, `${RAFT}/member.json`, directory.keys)).toMatchObject({
      isSealedWithCurrent: true,
    });
    expect(await readMemberFile(directory)).toEqual(MEMBER);
  });
});

describe("a manager's raft directory", () => {
  let cluster: TestCluster;
  afterEach(() => cluster.dispose());

  it('shows no address of a member to those who lack its key, and none is needed to go on', async () => {
    cluster = new TestCluster();
    const only = await cluster.bootstrap('n1');
    await leaderOf([only]);
    await only.node.rotateDataKey();
    await cluster.stop(only);
    const files = only.disk.paths();
    expect(files.length).toBeGreaterThan(4);
    for (const file of files) {
      only.disk.damage(file, (bytes) => {
        expect(bytes.includes('n1:2377'), file).toBe(false);
        return bytes;
      });
    }
    const again = await cluster.restart(only);
    expect(again.node.raftId).toBe(only.node.raftId);
  });

  it('is refused with its name when the member file belongs to another data key', async () => {
    cluster = new TestCluster();
    const only = await cluster.bootstrap('n1');
    await cluster.stop(only);
    const path = join(raftDirectoryOf(only.stateDirectory), 'data.key');
    await (await only.disk.create(path)).write(0, new Uint8Array(32).fill(9));
    await expect(cluster.restart(only)).rejects.toMatchObject({
      code: 'corrupt',
      message: expect.stringContaining('member.json is encrypted with a different data key') as unknown,
    });
  });
});
