import { createHash, randomBytes } from 'node:crypto';
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import type { Task } from '@skep/contracts';
import { type ClusterNode, eventually, runCommand } from '@skep/testing';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { clusterForFile, containerOf, SETTLE_TIMEOUT_MS } from '../cluster-fixture.ts';

const fixture = clusterForFile('it-secrets', { managers: 3, workers: 2 });

/** Found nowhere by accident. */
const FIRST = randomBytes(24).toString('hex');
const SECOND = randomBytes(24).toString('hex');
/** As much as a config may hold. */
const LARGEST = randomBytes(1000 * 1024);
const ON_W1 = ['--constraint', 'node.hostname==w1'];

let folder = '';
beforeAll(() => {
  folder = mkdtempSync('/dev/shm/skep-it-');
  writeFileSync(`${folder}/first`, FIRST);
  writeFileSync(`${folder}/second`, SECOND);
  writeFileSync(`${folder}/largest`, LARGEST);
  writeFileSync(`${folder}/script`, '#!/bin/sh\necho replica {{.Task.Slot}}\n');
});
afterAll(() => rmSync(folder, { recursive: true }));

const swarmctl = (...args: readonly string[]): Promise<string> => fixture.cluster.mustSwarmctl(args);

async function inContainer(task: Task, line: string): Promise<string> {
  const { host } = await fixture.workerOf(task);
  return (await host.engine.exec(containerOf(task), ['sh', '-c', line])).output.trim();
}

async function onlyTask(service: string): Promise<Task> {
  const [task] = await fixture.running(service, 1);
  if (task === undefined) throw new Error('no task runs');
  return task;
}

/** Files below the directories in which one of the values stands, in plain or in Base64. */
async function filesWithSecrets(...directories: readonly string[]): Promise<readonly string[]> {
  const patterns = [FIRST, SECOND].flatMap((text) => ['-e', text, '-e', Buffer.from(text).toString('base64')]);
  const { stdout } = await runCommand(['grep', '-rlsF', ...patterns, ...directories], { timeoutMs: 60_000 });
  return stdout.split('\n').filter((line) => line !== '');
}

function secretsOf({ host }: ClusterNode): string {
  return `${host.directory}/secrets`;
}

describe('secrets and configs', () => {
  it('reach the containers of a service as files, with owner and mode, also with a read-only root', async () => {
    await swarmctl('secret', 'create', 'pass', `${folder}/first`);
    await swarmctl('config', 'create', '--template-driver', 'golang', 'script', `${folder}/script`);
    const secrets = ['--secret', 'pass', '--secret', 'source=pass,target=/etc/own,uid=7,gid=8,mode=0400'];
    await swarmctl('config', 'create', 'largest', `${folder}/largest`);
    const config = ['--config', 'source=script,target=/opt/script,mode=0755', '--config', 'largest'];
    await swarmctl('service', 'create', '--name', 'web', '--read-only', ...ON_W1, ...secrets, ...config, 'skep/web:1');
    const task = await onlyTask('web');
    expect(await inContainer(task, 'cat /run/secrets/pass')).toBe(FIRST);
    expect(await inContainer(task, 'stat -c "%a %u %g" /run/secrets/pass /etc/own')).toBe('444 0 0\n400 7 8');
    expect(await inContainer(task, '/opt/script')).toBe('replica 1');
    const digest = createHash('sha256').update(LARGEST).digest('hex');
    expect(await inContainer(task, 'sha256sum /largest')).toContain(digest);
    expect(await inContainer(task, 'stat -f -c %T /run/secrets/pass')).toBe('tmpfs');
    expect(await inContainer(task, 'echo x > /run/secrets/pass')).toContain('Read-only');
  });

  it('can not be removed while a service uses them', async () => {
    const { code, stderr } = await fixture.cluster.swarmctl(['secret', 'rm', 'pass']);
    expect([code, stderr.trim()]).toEqual([
      1,
      'The secret "pass" is in use by service web. Remove it from them first.',
    ]);
  });

  it('stay with a container while its worker is started anew, and no manager can be reached', async () => {
    const task = await onlyTask('web');
    const { managers } = fixture.cluster;
    const worker = fixture.cluster.node('w1');
    await Promise.all(managers.map((manager) => manager.kill()));
    await worker.kill();
    await worker.start();
    expect(await inContainerOf(worker, task, 'cat /run/secrets/pass')).toBe(FIRST);
    await Promise.all(managers.map((manager) => manager.start()));
    await fixture.leader();
    expect((await onlyTask('web')).id).toBe(task.id);
  });

  it('give way to others in their place', async () => {
    const before = await onlyTask('web');
    await swarmctl('secret', 'create', 'pass-2', `${folder}/second`);
    await swarmctl('service', 'update', '--secret-rm', 'pass', '--secret-add', 'source=pass-2,target=pass', 'web');
    const after = await onlyTask('web');
    expect(after.id).not.toBe(before.id);
    expect(await inContainer(after, 'cat /run/secrets/pass')).toBe(SECOND);
    // Until the update has come to its end, it may be rolled back.
    await eventually(() => swarmctl('secret', 'rm', 'pass'), {
      timeoutMs: SETTLE_TIMEOUT_MS,
      what: 'the old one goes',
    });
  });

  it('are in no file but those in memory of the task that uses them', async () => {
    const task = await onlyTask('web');
    const { managers, workers, lab } = fixture.cluster;
    const [w1, w2] = [fixture.cluster.node('w1'), fixture.cluster.node('w2')];
    const found = await filesWithSecrets(
      ...[...managers, ...workers].flatMap(({ host }) => [host.directory, host.logDirectory]),
      `/var/lib/skep-lab/${lab.name}`,
      `/run/skep-lab/${lab.name}`,
    );
    const elsewhere = found.filter((path) => !path.startsWith(`${secretsOf(w1)}/`));
    expect(elsewhere).toEqual([]);
    expect(found.filter((path) => path.startsWith(secretsOf(w1))).every((path) => path.includes(task.id))).toBe(true);
    expect(found.some((path) => path.startsWith(secretsOf(w1)))).toBe(true);
    expect(found.some((path) => path.startsWith(secretsOf(w2)))).toBe(false);
    const inspected = JSON.stringify(await w1.host.engine.inspect(containerOf(task)));
    const told = await swarmctl('secret', 'inspect', 'pass-2');
    for (const text of [inspected, told]) expect(text).not.toMatch(new RegExp(`${SECOND}|${btoa(SECOND)}`));
  });

  it('leave the node with the task', async () => {
    await swarmctl('service', 'rm', 'web');
    await eventually(async () => expect(await filesWithSecrets(secretsOf(fixture.cluster.node('w1')))).toEqual([]), {
      timeoutMs: SETTLE_TIMEOUT_MS,
      what: 'no secret is left',
    });
    await swarmctl('secret', 'rm', 'pass-2');
  });
});

/** While no manager says where the task is. */
async function inContainerOf({ host }: ClusterNode, task: Task, line: string): Promise<string> {
  return (await host.engine.exec(containerOf(task), ['sh', '-c', line])).output.trim();
}
