import { createHash } from 'node:crypto';
import { mkdtemp, readdir, readFile, rm, stat, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import path from 'node:path';
import { writeState } from '@skep/adapter-manager-state';
import type { BackUpClusterResponse, RestoreClusterRequest } from '@skep/contracts';
import { aCluster, anId, aNode } from '@skep/objects/testing';
import { RpcError } from '@skep/ports';
import { Store } from '@skep/store';
import { afterEach, beforeEach, describe, expect, it } from 'vitest';
import { type CommandOptions, type Outcome, runCommandLine } from '../../../testing/captured-terminal.ts';
import { cheapenKeys } from '../../../testing/cheap-keys.ts';
import { FakeManager } from '../../../testing/fake-manager.ts';

let restoreKeyCost: () => void;
beforeEach(() => void (restoreKeyCost = cheapenKeys()));
afterEach(() => restoreKeyCost());

let directory = '';
let manager: FakeManager;
let passphraseFile = '';
beforeEach(async () => {
  directory = await mkdtemp(path.join(tmpdir(), 'swarmctl-cluster-'));
  passphraseFile = path.join(directory, 'passphrase');
  await writeFile(passphraseFile, 'correct horse\n');
  manager = await FakeManager.start();
});
afterEach(async () => {
  await manager.stop();
  await rm(directory, { recursive: true });
});

const inDirectory = (name: string): string => path.join(directory, name);

function swarmctl(words: readonly string[], options: CommandOptions = {}): Promise<Outcome> {
  return runCommandLine(words, { ...options, environment: { SKEP_HOST: manager.address, ...options.environment } });
}

/** The messages of a backup with one node. */
async function aBackup(): Promise<readonly BackUpClusterResponse[]> {
  const store = new Store();
  const cluster = aCluster();
  const actions = [
    { action: 'create', kind: 'cluster', object: cluster },
    { action: 'create', kind: 'node', object: aNode({ id: anId('worker1') }) },
  ] as const;
  store.apply(3, { atMs: 1_000, preconditions: [], actions });
  const members = [{ raftId: 'a1', nodeId: anId('manager1'), address: '10.0.0.1:2377', featureLevel: 1 }];
  const pieces: Uint8Array[] = [];
  for await (const piece of writeState({ members, store: store.exportSnapshot() })) pieces.push(Buffer.from(piece));
  const data = Buffer.concat(pieces);
  const half = Math.floor(data.length / 2);
  return [
    {
      kind: 'header',
      clusterId: cluster.id,
      clusterName: 'default',
      appliedIndex: 3,
      term: 2,
      takenAtMs: 1_000,
      nodeId: anId('manager1'),
      version: '1.2.3',
      stale: false,
    },
    { kind: 'data', data: data.subarray(0, half) },
    { kind: 'data', data: data.subarray(half) },
    { kind: 'end', sizeBytes: data.length, digest: createHash('sha256').update(data).digest() },
  ];
}

async function serveBackup(messages?: readonly BackUpClusterResponse[]): Promise<void> {
  const sent = messages ?? (await aBackup());
  manager.operations = {
    backUpCluster: async (_request, _context, out) => {
      for (const message of sent) await out.write(message);
    },
  };
}

let sealed: Buffer | undefined;
/** A good file, which is sealed once. */
async function written(): Promise<string> {
  const file = inDirectory('cluster.backup');
  if (sealed === undefined) {
    await serveBackup();
    await swarmctl(['cluster', 'backup', '--passphrase-file', passphraseFile, file]);
    sealed = await readFile(file);
  } else {
    await writeFile(file, sealed);
  }
  return file;
}

describe('cluster backup', () => {
  it('writes a sealed file for its owner alone, which verifies', async () => {
    restoreKeyCost();
    await serveBackup();
    const file = inDirectory('cluster.backup');
    expect(await swarmctl(['cluster', 'backup', '--passphrase-file', passphraseFile, file])).toMatchObject({ code: 0 });
    expect((await stat(file)).mode & 0o777).toBe(0o600);
    expect((await readFile(file)).includes('clusterId')).toBe(false);
    const verified = await swarmctl(['cluster', 'backup', 'verify', '--passphrase-file', passphraseFile, file]);
    expect(verified).toMatchObject({
      code: 0,
      out: expect.stringMatching(/Log index: +3 of term 2[\s\S]*1 node/) as unknown,
    });
  });

  it.each([
    [
      'one image',
      (out) => out.write({ subject: 'the image of service web', error: 'It is lost.' }),
      /^warning: .*service web. It is lost/,
    ],
    [
      'any image',
      () => Promise.reject(new RpcError('failed-precondition', 'No repository.')),
      /^warning: The file has no images.*No repository/,
    ],
  ])('succeeds with a warning if the repository cannot get %s', async (_, answer, warning) => {
    await serveBackup();
    manager.backups.backUpArtifacts = (_request, _context, out) => answer(out);
    const done = await swarmctl(['cluster', 'backup', '--passphrase-file', passphraseFile, inDirectory('new')]);
    expect(done).toMatchObject({ code: 0, err: expect.stringMatching(warning) });
  });

  it('takes the passphrase from the environment or asks for it twice', async () => {
    await serveBackup();
    const environment = { SKEP_BACKUP_PASSPHRASE: 'correct horse' };
    expect(await swarmctl(['cluster', 'backup', inDirectory('a')], { environment })).toMatchObject({ code: 0 });
    expect(await swarmctl(['cluster', 'backup', inDirectory('b')], { answers: ['x', 'x'] })).toMatchObject({ code: 0 });
    expect(await swarmctl(['cluster', 'backup', inDirectory('c')], { answers: ['x', 'y'] })).toMatchObject({ code: 2 });
    expect(await swarmctl(['cluster', 'backup', inDirectory('c')])).toMatchObject({ code: 2 });
    expect((await readdir(directory)).sort()).toEqual(['a', 'b', 'passphrase']);
  });

  it('keeps nothing of a backup that is cut off, and never replaces a file', async () => {
    await serveBackup((await aBackup()).slice(0, 3));
    const cutOff = await swarmctl(['cluster', 'backup', '--passphrase-file', passphraseFile, inDirectory('new')]);
    expect(cutOff).toMatchObject({ code: 1, err: expect.stringContaining('sent an incomplete backup') as unknown });
    const again = await swarmctl(['cluster', 'backup', '--passphrase-file', passphraseFile, passphraseFile]);
    expect(again).toMatchObject({ code: 1, err: expect.stringContaining('already exists') as unknown });
    expect(await readdir(directory)).toEqual(['passphrase']);
  });
});

describe('cluster backup verify', () => {
  it('says that the passphrase is wrong, as opposed to the file', async () => {
    const file = await written();
    const refused = await swarmctl(['cluster', 'backup', 'verify', file], { answers: ['battery staple'] });
    expect(refused).toMatchObject({ code: 1, err: expect.stringContaining('is incorrect') as unknown });
  });

  it.each<[string, (bytes: Buffer) => Buffer, RegExp]>([
    [
      'a flipped bit',
      (bytes) => (bytes.writeUInt8(bytes.readUInt8(bytes.length - 40) ^ 1, bytes.length - 40), bytes),
      /corrupt at offset \d+/,
    ],
    [
      'a flipped bit in the header',
      (bytes) => (bytes.writeUInt8(bytes.readUInt8(13) ^ 1, 13), bytes),
      /header at offset 0/,
    ],
    ['a lost end', (bytes) => bytes.subarray(0, -1), /corrupt at offset \d+/],
    ['a lost last chunk', (bytes) => bytes.subarray(0, lastChunk(bytes)), /truncated/],
    ['something behind the end', (bytes) => Buffer.concat([bytes, Buffer.alloc(1)]), /data after the end marker/],
  ])('finds %s and says where', async (_name, spoil, message) => {
    const file = await written();
    await writeFile(file, spoil(await readFile(file)));
    const found = await swarmctl(['cluster', 'backup', 'verify', '--passphrase-file', passphraseFile, file]);
    expect(found).toMatchObject({ code: 1, err: expect.stringMatching(message) as unknown });
  });
});

/** Where the last chunk begins. */
function lastChunk(bytes: Buffer): number {
  let offset = 64;
  while (bytes.readUInt32LE(offset) < 0x8000_0000) offset += 8 + bytes.readUInt32LE(offset);
  return offset;
}

describe('cluster restore', () => {
  const received: RestoreClusterRequest[] = [];
  beforeEach(async () => {
    received.length = 0;
    manager.recovery = {
      restoreCluster: async (requests) => {
        for await (const request of requests) received.push(request);
        const [nodeId, clusterId] = [anId('manager9'), anId('cluster')];
        return { nodeId, clusterId, advertiseAddress: '10.9.9.9:2377', formerManagerIds: [] };
      },
    };
  });

  async function restore(flags: readonly string[], options?: CommandOptions): Promise<Outcome> {
    const words = ['cluster', 'restore', '--passphrase-file', passphraseFile, ...flags, await written()];
    return swarmctl(words, options);
  }

  it('sends what was backed up, with the new address', async () => {
    const restored = await restore(['--advertise-addr', '10.9.9.9', '--yes']);
    expect(restored).toMatchObject({ code: 0, out: expect.stringContaining('10.9.9.9:2377') as unknown });
    expect(restored.out).toContain('    swarmctl rejoin 10.9.9.9:2377\n');
    expect(received[0]).toMatchObject({ kind: 'header', advertiseAddress: '10.9.9.9', backup: { appliedIndex: 3 } });
    const dataOf = (messages: readonly (RestoreClusterRequest | BackUpClusterResponse)[]): Buffer =>
      Buffer.concat(messages.map((message) => (message.kind === 'data' ? message.data : Buffer.alloc(0))));
    expect(dataOf(received).equals(dataOf(await aBackup()))).toBe(true);
    expect(received.at(-1)).toMatchObject({ kind: 'end', sizeBytes: dataOf(received).length });
  });

  it.each<[string, number, readonly string[], boolean]>([
    ['"no"', 1, ['no'], false],
    ['"y"', 0, ['y'], true],
    ['no answer, for want of a terminal,', 2, [], false],
  ])('says what it will do and asks; after %s it exits with %i', async (_answer, code, answers, isSent) => {
    const done = await restore([], { answers });
    expect(done.code).toBe(code);
    for (const told of ['log index 3', '10.0.0.1:2377', 'a second cluster']) expect(done.out).toContain(told);
    expect(received.length > 0).toBe(isSent);
  });
});

describe('cluster recover', () => {
  const status = {
    nodeId: anId('manager1'),
    clusterId: anId('cluster'),
    leaderAddress: '',
    term: 4,
    commitIndex: 9,
    appliedIndex: 9,
    members: ['manager1', 'manager2', 'manager3'].map((hostname, index) => ({
      nodeId: anId(hostname),
      hostname,
      address: `10.0.0.${index + 1}:2377`,
      voter: true,
      reachable: index === 0,
    })),
    refusal: '',
  };
  const forced: string[] = [];
  beforeEach(() => {
    forced.length = 0;
    manager.recovery = {
      getRecoveryStatus: async () => status,
      forceNewCluster: async () => {
        forced.push('forced');
        return {
          raftId: 'b1',
          dropped: status.members.slice(1),
          unconfirmedEntries: 2,
          setAsidePath: '/state/raft.set-aside',
        };
      },
    };
  });

  it.each([
    ['no', 1, 0],
    ['y', 0, 1],
  ])('says what it will do and asks; after "%s" it exits with %i', async (answer, code, times) => {
    const done = await swarmctl(['cluster', 'recover', '--force-new-cluster'], { answers: [answer] });
    expect(done).toMatchObject({
      code,
      out: expect.stringMatching(/Dropped: manager2 \(10\.0\.0\.2:2377\), manager3/) as unknown,
    });
    expect(done.out).toContain('Lost: changes that the dropped managers acknowledged');
    expect(forced).toHaveLength(times);
  });

  it('needs --yes where there is nobody to ask, and the flag that names what it does', async () => {
    expect(await swarmctl(['cluster', 'recover', '--force-new-cluster'])).toMatchObject({ code: 2 });
    expect(await swarmctl(['cluster', 'recover', '--yes'])).toMatchObject({ code: 2 });
    expect(forced).toEqual([]);
    expect(await swarmctl(['cluster', 'recover', '--force-new-cluster', '--yes'])).toMatchObject({ code: 0 });
    expect(forced).toEqual(['forced']);
  });

  it('does nothing while there is a leader', async () => {
    const getRecoveryStatus = async () => ({ ...status, leaderAddress: '10.0.0.2:2377' });
    manager.recovery = { ...manager.recovery, getRecoveryStatus };
    const refused = await swarmctl(['cluster', 'recover', '--force-new-cluster', '--yes']);
    expect(refused).toMatchObject({ code: 1, err: expect.stringContaining('has a leader') as unknown });
    expect(forced).toEqual([]);
  });
});

describe('cluster rotate-data-key', () => {
  it.each<[string, readonly string[], RegExp]>([
    ['nothing', [], /No files use an older key/],
    ['a file', ['snapshot-1.snapshot'], /These files use an older key .*: snapshot-1.snapshot\./],
  ])('tells the new key, and that %s needs an earlier one', async (_what, files, told) => {
    const answer = { nodeId: anId('manager1'), keyCheck: '00112233aabbccdd', filesWithEarlierKeys: files };
    manager.recovery = { rotateDataKey: async () => answer };
    const done = await swarmctl(['cluster', 'rotate-data-key']);
    expect(done).toMatchObject({
      code: 0,
      out: expect.stringContaining('now encrypts its log with key 00112233aabbccdd') as unknown,
    });
    expect(done.out).toMatch(told);
    const json = await swarmctl(['cluster', 'rotate-data-key', '--format', 'json']);
    expect(JSON.parse(json.out)).toEqual(answer);
  });

  it('says why it can not be', async () => {
    manager.recovery = {
      rotateDataKey: async () => {
        throw new RpcError('failed-precondition', 'This manager takes no part in its cluster: it is a worker.');
      },
    };
    const refused = await swarmctl(['cluster', 'rotate-data-key']);
    expect(refused).toMatchObject({ code: 1, err: expect.stringContaining('takes no part') as unknown });
  });
});

describe('--stale', () => {
  it('asks for stale reads and says so on the error output', async () => {
    const stale = await swarmctl(['--stale', 'node', 'ls', '--format', 'json']);
    expect(stale).toMatchObject({ code: 0, err: expect.stringMatching(/^STALE: .* log index 7;/) as unknown });
    expect(JSON.parse(stale.out)).toHaveLength(1);
    expect((await swarmctl(['node', 'ls'])).err).toBe('');
  });

  it('warns when the command has no stale reads', async () => {
    manager.operations = { demoteNode: async ({ reference }) => ({ node: aNode({ id: anId(reference) }) }) };

    expect(await swarmctl(['--stale', 'node', 'demote', 'one'])).toMatchObject({
      code: 0,
      err: expect.stringContaining('--stale has no effect on "demote".') as unknown,
    });
  });
});

describe('node demote and rm', () => {
  it('ask again when the node led and has handed over', async () => {
    let calls = 0;
    manager.operations = {
      demoteNode: async ({ reference }) => {
        calls += 1;
        if (calls === 1) throw new RpcError('aborted', 'It has handed over.');
        return { node: aNode({ id: anId(reference) }) };
      },
      removeNode: async ({ reference, force }) => ({ nodeId: `${reference}${String(force)}` }),
    };
    expect(await swarmctl(['node', 'demote', 'manager1'])).toMatchObject({ code: 0, out: 'manager1\n' });
    expect(calls).toBe(2);
    expect(await swarmctl(['node', 'rm', '--force', 'manager1'])).toMatchObject({ code: 0 });
  });
});
