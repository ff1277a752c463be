import { writeFileSync } from 'node:fs';
import { RpcChannel } from '@skep/adapter-grpc';
import type { ImageUpdate, UpgradesMethods } from '@skep/contracts';
import { mustRunCommand } from '@skep/testing';
import type { RecordedCluster } from './recorded-cluster.ts';
import { json } from './workload.ts';

/** Releases from this feature level on are recorded with an upgrade of a stack, and with the check of a tag. */
export const UPGRADE_LEVEL = 12;

/** The worker's own loopback address is the same in every lab, and its engine needs no TLS there. */
export const REGISTRY_HOST = '127.0.0.1';

/** Pushes a version of the test image from the worker's engine, as `name`. */
export async function publish({ worker }: RecordedCluster, version: number, name: string): Promise<void> {
  const docker = ['docker', '-H', `unix://${worker.host.dockerSocket}`];
  await mustRunCommand([...docker, 'tag', `skep/web:${version}`, name]);
  await mustRunCommand([...docker, 'push', name]);
}

/** Upgrades the stack `feed`, and has its tag found outdated again. It keeps no task: the registry is not recorded. */
export async function createUpgrade(cluster: RecordedCluster, registry: string): Promise<void> {
  const swarmctl = cluster.swarmctlOn(cluster.manager);
  const [image, file] = [`${registry}/feed:1`, `${cluster.manager.host.directory}/feed.yml`];
  const quick = 'stop_grace_period: 0s, deploy: { update_config: { monitor: 500ms } }';
  writeFileSync(file, `services: { web: { image: "${image}", ${quick} } }`);
  await publish(cluster, 1, image);
  await swarmctl('stack', 'deploy', '-c', file, 'feed');
  await publish(cluster, 2, image);
  await swarmctl('stack', 'upgrade', 'feed');
  await swarmctl('service', 'scale', 'feed_web=0');
  await publish(cluster, 1, image);
  await swarmctl('image', 'outdated', '--refresh');
}

/** What `createUpgrade` has stored. It asks no registry. */
export async function describeUpgrade(cluster: RecordedCluster): Promise<Record<string, unknown>> {
  const swarmctl = cluster.swarmctlOn(cluster.manager);
  const channel = new RpcChannel({ address: `unix://${cluster.manager.socketPath}` });
  const call = channel.client<UpgradesMethods>('Upgrades').getUpgrade({ stack: 'feed' }, { deadlineMs: 10_000 });
  const { upgrade } = await call.finally(() => channel.close());
  return {
    latest: upgrade,
    revisions: await json(swarmctl, 'stack history feed'),
    outdated: (await json<ImageUpdate[]>(swarmctl, 'image outdated')).filter(({ stack }) => stack === 'feed'),
  };
}
