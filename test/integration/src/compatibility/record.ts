// Records what a release offers and writes, for the tests that also run without Git history.
// Usage, as root, after "npm run build": npm run record -w @skep/integration -- RELEASE
import { mkdirSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { ensureDebianPackages, eventually, mustRunCommand, TEST_PACKAGES } from '@skep/testing';
import { startRegistries } from '../image-registry.ts';
import { ADDRESSES, clockBehindBy, createRecordedCluster, type RecordedCluster } from './recorded-cluster.ts';
import { CONTEXT_LEVEL, createContext } from './recorded-context.ts';
import { COPIES_LEVEL, createCopies, describeCopies, saveCopies } from './recorded-copies.ts';
import { createDatabase, DATABASE_LEVEL, describeDatabase } from './recorded-database.ts';
import { createImport, describeImport, IMPORT_LEVEL } from './recorded-import.ts';
import { createProject, describeProject, PROJECT_LEVEL } from './recorded-project.ts';
import { createSeries, measureEarlierStep, SERIES_LEVEL } from './recorded-series.ts';
import { createStack, describeStack, REPOSITORY, STACK_LEVEL } from './recorded-stack.ts';
import { createUpgrade, describeUpgrade, REGISTRY_HOST, UPGRADE_LEVEL } from './recorded-upgrade.ts';
import { createUser, swarmctlOfUser, USER_LEVEL } from './recorded-user.ts';
import { buildRelease, recordingsOf, RELEASES } from '@skep/testing/releases';
import { readSurface } from './surface.ts';
import { createWorkload, describeNodes, describeWorkload, EARLY_SNAPSHOTS, TIMEOUT_MS } from './workload.ts';

const YEAR_MS = 365 * 24 * 60 * 60_000;

const release = RELEASES.find(({ name }) => name === process.argv[2]);
if (release === undefined) throw new Error(`Name one of the releases ${RELEASES.map(({ name }) => name).join(', ')}.`);
const RECORDED = recordingsOf(release);
const hasStack = release.featureLevel >= STACK_LEVEL;
const hasCopies = release.featureLevel >= COPIES_LEVEL;
const hasContext = release.featureLevel >= CONTEXT_LEVEL;
const hasUser = release.featureLevel >= USER_LEVEL;
const hasProject = release.featureLevel >= PROJECT_LEVEL;
const hasSeries = release.featureLevel >= SERIES_LEVEL;
const hasDatabase = release.featureLevel >= DATABASE_LEVEL;
const hasUpgrade = release.featureLevel >= UPGRADE_LEVEL;
const hasImport = release.featureLevel >= IMPORT_LEVEL;

/**
 * The recorded certificates must be valid whenever the tests run: from two years before the recording until 17 years
 * after it. The first one always lasts 90 days, so the manager starts a year earlier still and then renews it.
 */
async function formCluster(cluster: RecordedCluster): Promise<void> {
  const { manager, worker, swarmctlOn } = cluster;
  const swarmctl = swarmctlOn(manager);
  await manager.start(clockBehindBy(3 * YEAR_MS));
  await swarmctl('init', '--advertise-addr', ADDRESSES.m1);
  await swarmctl('cluster', 'update', '--certificate-validity', `${19 * 365 * 24}h`, '--node-down-grace', '5m');
  const token = (await swarmctl('join-token', 'worker', '--quiet')).trim();
  await manager.stop();
  await Promise.all([manager.start(clockBehindBy(2 * YEAR_MS)), worker.start()]);
  const join = (): Promise<string> =>
    swarmctlOn(worker)('join', '--token', token, '--advertise-addr', ADDRESSES.w1, `${ADDRESSES.m1}:2377`);
  await eventually(join, { timeoutMs: TIMEOUT_MS, what: 'the worker joins' });
  if (hasUser) await createUser(cluster, `${RECORDED}/user.bundle`, `${RECORDED}/swarmctl-of-user`);
  await manager.stop();
  if (hasSeries) await measureEarlierStep(cluster);
  await manager.start(EARLY_SNAPSHOTS);
  await eventually(() => swarmctl('node', 'ls'), { timeoutMs: TIMEOUT_MS, what: 'the manager leads' });
}

async function recordState(cluster: RecordedCluster): Promise<void> {
  const { manager, worker } = cluster;
  const swarmctl = cluster.swarmctlOn(manager);
  const asUser = swarmctlOfUser(cluster, `${RECORDED}/swarmctl-of-user`);
  await formCluster(cluster);
  if (hasContext) await createContext(cluster, `${RECORDED}/swarmctl`);
  if (hasStack) await createStack(cluster);
  if (hasCopies) await createCopies(cluster);
  if (hasProject) await createProject(cluster, asUser);
  if (hasDatabase) await createDatabase(cluster);
  if (hasUpgrade) {
    const { open: registry } = await startRegistries(worker.host, REGISTRY_HOST);
    await createUpgrade(cluster, registry);
    if (hasImport) await createImport(cluster, asUser, registry);
  }
  await createWorkload(swarmctl, manager);
  await swarmctl('cluster', 'backup', `${RECORDED}/cluster.backup`);
  const expected = {
    workload: await describeWorkload(swarmctl),
    nodes: await describeNodes(swarmctl),
    ...(hasStack && { stack: await describeStack(swarmctl) }),
    ...(hasCopies && {
      copies: await describeCopies(cluster),
      volumes: await saveCopies(cluster, `${RECORDED}/volumes.tar.gz`),
    }),
    ...(hasProject && { project: await describeProject(swarmctl) }),
    ...(hasDatabase && { database: await describeDatabase(swarmctl) }),
    ...(hasUpgrade && { upgrade: await describeUpgrade(cluster) }),
    ...(hasImport && { import: await describeImport(swarmctl) }),
    ...(hasSeries && { series: await createSeries(cluster) }),
  };
  writeFileSync(`${RECORDED}/expected.json`, `${JSON.stringify(expected, undefined, 2)}\n`);
  for (const node of [manager, worker]) {
    await node.stop();
    const archive = `${RECORDED}/${node.kind}-state.tar.gz`;
    await mustRunCommand(['tar', '-czf', archive, '--exclude=./reserve', '-C', node.stateDirectory, '.']);
  }
  if (hasStack) await mustRunCommand(['tar', '-czf', `${RECORDED}/repository.tar.gz`, '-C', REPOSITORY, '.']);
}

await ensureDebianPackages(TEST_PACKAGES);
const checkout = mkdtempSync(`${tmpdir()}/skep-release-`);
try {
  const programs = await buildRelease(release, checkout);
  rmSync(RECORDED, { recursive: true, force: true });
  mkdirSync(RECORDED, { recursive: true });
  writeFileSync(`${RECORDED}/surface.txt`, `${(await readSurface(checkout)).join('\n')}\n`);
  const cluster = await createRecordedCluster(programs);
  await recordState(cluster).finally(() => cluster.lab.destroy());
  process.stdout.write(`Recorded ${RECORDED}.\n`);
} finally {
  rmSync(checkout, { recursive: true, force: true });
}
