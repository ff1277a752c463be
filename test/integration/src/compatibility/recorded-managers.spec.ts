// The part of recorded-state.spec.ts that needs no engine, and is quick enough for every run of the full suite.
import { readFileSync, rmSync } from 'node:fs';
import { FEATURE_LEVEL_SUPPORTED } from '@skep/store';
import { CURRENT_RELEASE, eventually } from '@skep/testing';
import { afterAll, afterEach, beforeAll, describe, expect, it } from 'vitest';
import { ADDRESSES, createRecordedCluster, type RecordedCluster, unpackState } from './recorded-cluster.ts';
import { describeImport, IMPORT_LEVEL } from './recorded-import.ts';
import { describeUpgrade, UPGRADE_LEVEL } from './recorded-upgrade.ts';
import { recordingsOf, RELEASES } from '@skep/testing/releases';
import { describeNodes, describeWorkload, TIMEOUT_MS } from './workload.ts';

let cluster: RecordedCluster;
const swarmctl = (...args: string[]) => cluster.swarmctlOn(cluster.manager)(...args);

beforeAll(async () => {
  cluster = await createRecordedCluster(CURRENT_RELEASE, { hasEngine: false });
});
afterEach(async () => {
  if (cluster.manager.isRunning) await cluster.manager.stop();
});
afterAll(() => cluster?.lab.destroy());

function untilCurrentLevel() {
  const look = async () =>
    expect(await swarmctl('cluster', 'inspect', '--format', '{{.featureLevel}}')).toBe(`${FEATURE_LEVEL_SUPPORTED}\n`);
  return eventually(look, { timeoutMs: TIMEOUT_MS, what: 'the current feature level' });
}

describe.each(RELEASES)('from release $name, a manager', (release) => {
  const RECORDED = recordingsOf(release);
  const expected = JSON.parse(readFileSync(`${RECORDED}/expected.json`, 'utf8'));

  async function expectRecordedObjects() {
    expect(await describeWorkload(swarmctl)).toMatchObject(expected.workload);
    if (release.featureLevel >= UPGRADE_LEVEL) expect(await describeUpgrade(cluster)).toMatchObject(expected.upgrade);
    if (release.featureLevel >= IMPORT_LEVEL) expect(await describeImport(swarmctl)).toMatchObject(expected.import);
  }

  it('opens the state directory', async () => {
    await unpackState(release, cluster.manager);
    await cluster.manager.start();
    await untilCurrentLevel();
    await expectRecordedObjects();
    expect(await describeNodes(swarmctl)).toMatchObject(expected.nodes);
  });

  it('restores the backup', async () => {
    rmSync(cluster.manager.stateDirectory, { recursive: true, force: true });
    await cluster.manager.start();
    await swarmctl('cluster', 'restore', '--yes', '--advertise-addr', ADDRESSES.m1, `${RECORDED}/cluster.backup`);
    await untilCurrentLevel();
    await expectRecordedObjects();
    // A restore replaces the managers.
    const worker = expected.nodes.find(({ spec }) => spec.role === 'worker');
    expect((await describeNodes(swarmctl)).find(({ id }) => id === worker.id)).toMatchObject(worker);
  });
});
