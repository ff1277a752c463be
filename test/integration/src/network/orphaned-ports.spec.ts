import { closeSync, openSync } from 'node:fs';
import { eventually } from '@skep/testing';
import { expect, it, onTestFinished } from 'vitest';
import { clusterForFile, SETTLE_TIMEOUT_MS } from '../cluster-fixture.ts';

const fixture = clusterForFile('it-orphans', { managers: 1, workers: 1 });
const until = (what, look) => eventually(look, { timeoutMs: SETTLE_TIMEOUT_MS, what });

it("serves from a task's replacement after an engine crash, while the dead container's namespace lingers", async () => {
  const { cluster } = fixture;
  const { host } = cluster.node('w1');
  const listPorts = async () => {
    const { stdout } = await host.exec(['ip', '-j', 'link', 'show', 'master', 'skep-gw0']);
    return JSON.parse(stdout).flatMap(({ ifname }) => ifname ?? []);
  };
  await cluster.mustSwarmctl('service create --name web --restart-delay 0s --publish 8080:80 skep/web:1'.split(' '));
  const [task] = await fixture.running('web', 1);
  const [orphan] = await listPorts();
  // Holds the namespace as a connection to a silent peer does, but without a time limit.
  const namespace = openSync(`/proc/${task.status.container.pid}/ns/net`, 'r');
  onTestFinished(() => closeSync(namespace));

  await host.killEngine();
  await host.startEngine();
  await until('a replacement', async () => expect((await fixture.running('web', 1))[0].id).not.toBe(task.id));
  await until('the port is detached', async () => expect(await listPorts()).not.toContain(orphan));
  const answer = await until('an answer', () => cluster.client.probe().get(`http://${host.address}:8080/health`));
  expect(answer.status).toBe(200);
});
