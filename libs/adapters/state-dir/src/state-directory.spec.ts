// @module-tag openssl
import { execFileSync } from 'node:child_process';
import {
  existsSync,
  mkdirSync,
  mkdtempSync,
  readdirSync,
  readFileSync,
  renameSync,
  rmSync,
  statSync,
  writeFileSync,
} from 'node:fs';
import { tmpdir } from 'node:os';
import path from 'node:path';
import { afterEach, beforeAll, beforeEach, describe, expect, it } from 'vitest';
import { readJson, writeFileAtomic } from './atomic-file.ts';
import type { NodeCertificates } from './certificate-files.ts';
import { type NodeSettings, StateDirectory } from './state-directory.ts';

let parent = '';
let directory = '';
beforeEach(() => {
  parent = mkdtempSync(path.join(tmpdir(), 'skep-state-'));
  directory = path.join(parent, 'skep');
});
afterEach(() => rmSync(parent, { recursive: true, force: true }));

const settings: NodeSettings = {
  nodeId: 'n1',
  clusterId: 'c1',
  role: 'manager',
  managerAddresses: ['10.0.0.1:2377'],
  advertiseAddress: '10.0.0.1:2377',
  listenAddress: '0.0.0.0:2377',
};

function createCertificates(): NodeCertificates {
  const files = mkdtempSync(path.join(tmpdir(), 'skep-pem-'));
  const [key, certificate] = [path.join(files, 'key'), path.join(files, 'crt')];
  const args = ['req', '-x509', '-newkey', 'ec', '-pkeyopt', 'ec_paramgen_curve:P-256', '-nodes', '-subj', '/CN=n1'];
  execFileSync('openssl', [...args, '-keyout', key, '-out', certificate], { stdio: 'ignore' });
  const certificatePem = readFileSync(certificate, 'utf8');
  const privateKeyPem = readFileSync(key, 'utf8');
  rmSync(files, { recursive: true });
  return { rootCertificatePem: certificatePem, certificatePem, privateKeyPem };
}

let first;
let second;
beforeAll(() => {
  [first, second] = [createCertificates(), createCertificates()];
});

function certificatePath(name: string): string {
  return path.join(directory, 'certificates', name);
}

describe('StateDirectory', () => {
  it('belongs to no cluster when it is new', async () => {
    const state = await StateDirectory.open(directory);
    expect(await state.loadIdentity()).toBeUndefined();
  });

  it('gives back the identity that was saved, under modes that keep others out', async () => {
    await (await StateDirectory.open(directory)).saveIdentity({ settings, certificates: first });
    expect(await (await StateDirectory.open(directory)).loadIdentity()).toEqual({ settings, certificates: first });
    const mode = (file: string) => (statSync(file).mode & 0o777).toString(8);
    expect(mode(directory)).toBe('700');
    expect(mode(path.join(directory, 'certificates'))).toBe('700');
    expect(mode(certificatePath('node.key'))).toBe('600');
    expect(mode(path.join(directory, 'node.json'))).toBe('600');
    expect(readdirSync(path.join(directory, 'certificates')).sort()).toEqual(['node.crt', 'node.key', 'root.crt']);
  });

  it('keeps the old pair when a renewal stopped before the key was replaced', async () => {
    const state = await StateDirectory.open(directory);
    await state.saveIdentity({ settings, certificates: first });
    writeFileSync(certificatePath('.node.crt'), second.certificatePem);
    expect((await state.loadIdentity())?.certificates).toEqual(first);
    await state.saveCertificates(second);
    expect((await state.loadIdentity())?.certificates).toEqual(second);
  });

  it('takes up the new pair when a renewal stopped after the key was replaced', async () => {
    const state = await StateDirectory.open(directory);
    await state.saveIdentity({ settings, certificates: second });
    renameSync(certificatePath('node.crt'), certificatePath('.node.crt'));
    writeFileSync(certificatePath('node.crt'), first.certificatePem);
    expect((await state.loadIdentity())?.certificates).toEqual(second);
    expect(readFileSync(certificatePath('node.crt'), 'utf8')).toBe(second.certificatePem);
  });

  it('counts a join that stopped before node.json as none', async () => {
    const state = await StateDirectory.open(directory);
    await state.saveCertificates(first);
    expect(await state.loadIdentity()).toBeUndefined();
    await state.saveIdentity({ settings, certificates: second });
    expect((await state.loadIdentity())?.certificates).toEqual(second);
  });

  it('refuses a key and a certificate that do not belong together', async () => {
    const state = await StateDirectory.open(directory);
    await state.saveIdentity({ settings, certificates: first });
    writeFileSync(certificatePath('node.key'), second.privateKeyPem);
    await expect(state.loadIdentity()).rejects.toMatchObject({
      code: 'corrupt',
      message: expect.stringMatching(/do not match/) as unknown,
    });
  });

  it.each([
    ['no JSON', '{'],
    ['another shape', '{"nodeId": 5}'],
    ['an unknown role', JSON.stringify({ ...settings, role: 'boss' })],
  ])('refuses a node.json that holds %s', async (_name, text) => {
    const state = await StateDirectory.open(directory);
    await state.saveIdentity({ settings, certificates: first });
    writeFileSync(path.join(directory, 'node.json'), text);
    await expect(state.loadIdentity()).rejects.toMatchObject({ name: 'StateError', code: 'corrupt' });
  });

  it('changes some settings and keeps the others', async () => {
    const state = await StateDirectory.open(directory);
    await state.saveIdentity({ settings, certificates: first });
    await state.updateSettings({ raftId: '00000000000000ab' });
    expect(await state.loadSettings()).toEqual({ ...settings, raftId: '00000000000000ab' });
  });

  it('makes the data key once, also when two processes ask at the same time', async () => {
    const [a, b] = await Promise.all([StateDirectory.open(directory), StateDirectory.open(directory)]);
    await Promise.all([a.ensureDataKey(), b.ensureDataKey(), a.ensureDataKey()]);
    const key = readFileSync(path.join(directory, 'raft', 'data.key'));
    expect(key).toHaveLength(32);
    await b.ensureDataKey();
    expect(readFileSync(path.join(directory, 'raft', 'data.key'))).toEqual(key);
    expect(statSync(path.join(directory, 'raft', 'data.key')).mode & 0o777).toBe(0o600);
    expect(readdirSync(path.join(directory, 'raft'))).toEqual(['data.key']);
  });

  it('forgets the cluster with its log and key, and keeps what the worker knows', async () => {
    const state = await StateDirectory.open(directory);
    await state.saveIdentity({ settings, certificates: first });
    await state.ensureDataKey();
    mkdirSync(state.newRaftPath);
    writeFileSync(path.join(state.workerPath, 'tasks.json'), '[]');
    await state.removeIdentity();
    expect(existsSync(state.newRaftPath)).toBe(false);
    expect(await state.loadIdentity()).toBeUndefined();
    expect(readdirSync(state.workerPath)).toEqual(['tasks.json']);
    expect(readdirSync(state.raftPath)).toEqual([]);
  });

  it('remembers which node it was, after it has left, until nothing of it is left', async () => {
    const state = await StateDirectory.open(directory);
    await state.saveIdentity({ settings, certificates: first });
    writeFileSync(path.join(state.workerPath, 'tasks.json'), '[]');
    await state.leaveCluster();
    await state.leaveCluster();
    expect(await state.loadIdentity()).toBeUndefined();
    expect(await state.loadFormerNode()).toEqual({ nodeId: 'n1', clusterId: 'c1' });
    await state.forgetFormerNode();
    expect(await state.loadFormerNode()).toBeUndefined();
    expect(readdirSync(state.workerPath)).toEqual([]);
  });

  it('gives up its log with the key, and makes another key when it manages again', async () => {
    const state = await StateDirectory.open(directory);
    await state.ensureDataKey();
    const key = readFileSync(path.join(state.raftPath, 'data.key'));
    mkdirSync(state.newRaftPath);
    await state.removeLog();
    expect(readdirSync(state.raftPath)).toEqual([]);
    expect(readdirSync(directory).sort()).toEqual(['certificates', 'raft', 'worker']);
    await state.ensureDataKey();
    expect(readFileSync(path.join(state.raftPath, 'data.key'))).not.toEqual(key);
  });

  it('says which directory it can not use', async () => {
    writeFileSync(directory, 'a file');
    await expect(StateDirectory.open(directory)).rejects.toMatchObject({
      code: 'unusable',
      message: expect.stringMatching(/EEXIST/) as unknown,
    });
  });
});

describe('files', () => {
  it('are replaced whole and leave nothing behind when that fails', async () => {
    const file = path.join(parent, 'value');
    await writeFileAtomic(file, 'one', 0o640);
    await writeFileAtomic(file, 'two', 0o640);
    expect(readFileSync(file, 'utf8')).toBe('two');
    expect(statSync(file).mode & 0o777).toBe(0o640);
    await expect(writeFileAtomic(parent, 'three', 0o600)).rejects.toThrow();
    expect(readdirSync(parent)).toEqual(['value']);
    expect(await readJson(path.join(parent, 'missing'), (value): value is string => typeof value === 'string')).toBe(
      undefined,
    );
  });
});

it('counts the used space as df does, without the blocks that are reserved for root', { tags: 'linux' }, async () => {
  const { usedBytes, totalBytes } = await (await StateDirectory.open(directory)).space();
  const [, , usedKib] = execFileSync('df', ['-Pk', directory], { encoding: 'utf8' }).split('\n')[1].split(/\s+/);
  // Other programs write to the disk meanwhile.
  expect(Math.abs(usedBytes - Number(usedKib) * 1024) / totalBytes).toBeLessThan(0.02);
});
