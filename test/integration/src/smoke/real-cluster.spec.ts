// The real cluster of "npm test". It may use only LAB_PACKAGES.
import { writeFileSync } from 'node:fs';
import { eventually } from '@skep/testing';
import { expect, it } from 'vitest';
import { clusterForFile, SETTLE_TIMEOUT_MS } from '../cluster-fixture.ts';
import { expectNoLostRequest } from '../losses.ts';

const fixture = clusterForFile('it-smoke', { managers: 1, workers: 2 });
const url = () => `http://${fixture.cluster.node('w1').host.address}:8080/`;

async function deploy(version) {
  const file = `${fixture.cluster.client.directory}/compose.yaml`;
  writeFileSync(
    file,
    `services:
      web:
        image: skep/web:${version}
        ports: ["8080:80"]
        deploy: { replicas: 2, update_config: { order: start-first, monitor: 1s } }`,
  );
  await fixture.cluster.mustSwarmctl(['stack', 'deploy', '-c', file, 'app']);
}

async function expectTwoReplicasOf(version) {
  const ask = async () => {
    const answers = [];
    for (let count = 0; count < 20; count += 1) answers.push(await fixture.cluster.client.probe().getJson(url()));
    expect(new Set(answers.map((answer) => answer.version))).toEqual(new Set([version]));
    expect(new Set(answers.map((answer) => answer.hostname)).size).toBe(2);
  };
  await eventually(ask, { timeoutMs: SETTLE_TIMEOUT_MS, what: `two replicas of version ${version} answering` });
}

it('deploys a Compose file, and balances its port across both workers', async () => {
  await deploy('1');
  await expectTwoReplicasOf('1');
  expect(new Set((await fixture.running('app_web', 2)).map(({ nodeId }) => nodeId)).size).toBe(2);
});

it('loses no request during an update', async () => {
  const load = await fixture.cluster.client.probe().startLoad(`${url()}health`, { concurrency: 2, intervalMs: 40 });
  await deploy('2');
  expectNoLostRequest(await load.stop({ atLeast: 20 }));
  await expectTwoReplicasOf('2');
});

it('replaces the replica of a worker that loses its power', async () => {
  const workers = await Promise.all((await fixture.running('app_web', 2)).map((task) => fixture.workerOf(task)));
  expect(workers.map(({ name }) => name)).toContain('w2');
  await fixture.cluster.lab.crash('w2');
  await expectTwoReplicasOf('2');
});
