import { readFileSync } from 'node:fs';
import { eventually, mustRunCommand, releasedProgram } from '@skep/testing';
import { expect, it } from 'vitest';
import { clusterForFile, SETTLE_TIMEOUT_MS } from '../cluster-fixture.ts';

const RECEIVER = `${import.meta.dirname}/webhook-receiver.ts`;
const SERVICES = ['api', 'db', 'web'];

const fixture = clusterForFile('it-notify', { managers: 3, workers: 1 });

const until = (what, look) => eventually(look, { timeoutMs: SETTLE_TIMEOUT_MS, what });

it('sends one message for a killed node and one for its return, across a leader change', async () => {
  const { cluster } = fixture;
  const run = (...args) => cluster.mustSwarmctl(args);
  const statusCode = async () => (await cluster.swarmctl(['status'])).code;
  const { logFile } = await cluster.client.spawn([process.execPath, RECEIVER, cluster.client.address, '8080']);
  const origin = `http://${cluster.client.address}:8080`;
  const messages = () => (readFileSync(logFile, 'utf8').match(/^\{.*\}$/gm) ?? []).map((line) => JSON.parse(line));
  const receivers = async () => JSON.parse(await run('notify', 'ls', '--format', 'json'));
  // A leader that dies before it has recorded a delivery leaves the message to be sent again.
  const delivered = (count) =>
    until(`message ${count}`, async () => {
      expect(messages().length).toBeGreaterThanOrEqual(count);
      expect(await receivers()).toMatchObject([{ lastAttempt: { error: '' } }, { waitingCount: 0 }]);
    });

  await run('cluster', 'update', '--node-down-grace', '2s');
  for (const name of SERVICES) {
    await run('service', 'create', '--detach', '--no-resolve-image', '--name', name, 'skep/web:1');
  }
  for (const name of SERVICES) await fixture.running(name, 1);
  const add = [releasedProgram('swarmctl'), 'notify', 'add', 'team', '-', '--delay', '5s'];
  const env = { SKEP_HOST: `unix://${cluster.managers[0].socketPath}` };
  await mustRunCommand(add, { env, input: `${origin}/SECRET\n` });
  await until('the receiver listens', () => run('notify', 'test', 'team'));
  await run('notify', 'add', 'monitor', `${origin}/SECRET`, '--heartbeat');
  expect(await statusCode()).toBe(0);

  const worker = cluster.node('w1');
  await worker.kill();
  await delivered(2);
  await until('the node is down', async () => expect(await run('node', 'ls')).toMatch(/w1 +Down/));
  expect(await statusCode()).toBe(3);

  const leader = await fixture.leader();
  await leader.kill();
  await delivered(3);
  expect(await statusCode()).toBe(3);
  await leader.start();
  await delivered(4);

  await worker.start();
  await delivered(5);
  expect(await statusCode()).toBe(0);
  expect(messages()).toMatchObject([
    { event: 'test' },
    { event: 'problem', text: expect.stringMatching(/^\w+: Node w1 is /), resolved: [] },
    { event: 'problem', problems: [{ kind: 'quorum' }], resolved: [] },
    { event: 'resolved', resolved: [{ title: expect.stringMatching(/^Manager /) }] },
    { event: 'resolved', resolved: [{ title: expect.stringMatching(/^Node w1 is /) }] },
  ]);

  const audit = await run('audit', '--format', 'json');
  expect(audit).toContain('addReceiver');
  const logs = cluster.managers.map((manager) => readFileSync(manager.process.logFile, 'utf8'));
  expect([audit, await run('notify', 'ls'), JSON.stringify(await receivers()), ...logs].join()).not.toContain('SECRET');
  await run('notify', 'rm', 'team', 'monitor');
  expect(await receivers()).toEqual([]);
});
