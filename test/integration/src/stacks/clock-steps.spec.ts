import { writeFileSync } from 'node:fs';
import { expect, it } from 'vitest';
import { clusterForFile } from '../cluster-fixture.ts';

const fixture = clusterForFile('it-clock', { managers: 1, workers: 1 });

it("deploys after the leader's clock has stepped back, and does not backdate the new task", async () => {
  const { cluster } = fixture;
  const manager = cluster.node('m1');
  const file = `${manager.host.directory}/compose.yaml`;
  const deploy = async (RELEASE) => {
    writeFileSync(file, JSON.stringify({ services: { web: { image: 'skep/web:1', environment: { RELEASE } } } }));
    await cluster.mustSwarmctl(['stack', 'deploy', '--no-resolve-image', '-c', file, 'shop']);
  };
  const preload = "const now = Date.now; process.on('SIGUSR2', () => { Date.now = () => now() - 59000; });";
  await manager.stop();
  await manager.start({ NODE_OPTIONS: `--import=data:text/javascript,${encodeURIComponent(preload)}` });
  await deploy('before');

  const steppedAtMs = Date.now();
  process.kill(manager.process.pid, 'SIGUSR2');
  await deploy('after');
  const [{ meta, status }] = await fixture.running('shop_web', 1);
  expect(Math.min(meta.createdAtMs, status.runningSinceMs)).toBeGreaterThanOrEqual(steppedAtMs);
});
