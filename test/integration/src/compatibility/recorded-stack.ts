import { mkdirSync, writeFileSync } from 'node:fs';
import type { Service } from '@skep/contracts';
import { eventually, mustRunCommand } from '@skep/testing';
import { LAB_DIRECTORY, type RecordedCluster } from './recorded-cluster.ts';
import { json, type Swarmctl, TIMEOUT_MS } from './workload.ts';

/** Releases from this feature level on are recorded with the stack. */
export const STACK_LEVEL = 9;
export const REPOSITORY = `${LAB_DIRECTORY}/repository`;
export const ROW = 'backed up by the release';

const compose = (version: number): string => `
x-quick: &quick
  stop_grace_period: 0s
  deploy: { update_config: { monitor: 500ms }, rollback_config: { monitor: 500ms } }
services:
  site:
    <<: *quick
    image: skep/web:${version}
    configs: [page]
    x-routes: ["shop.test:80,tls=internal", "old.test,tls=off,redirect=shop.test"]
  db: { <<: *quick, image: skep/web:1, volumes: ["rows:/data"] }
configs: { page: { content: page ${version} } }
volumes: { rows: { x-backup: { method: live } } }
`;

/** Creates a stack with two revisions, routes, a certificate, and a pinned volume with a backup in REPOSITORY. */
export async function createStack(cluster: RecordedCluster): Promise<void> {
  const swarmctl = cluster.swarmctlOn(cluster.manager);
  const { directory } = cluster.manager.host;
  mkdirSync(REPOSITORY, { recursive: true });
  writeFileSync(`${directory}/restic`, 'password of a test repository');
  await swarmctl('secret', 'create', 'restic', `${directory}/restic`);
  await swarmctl('cluster', 'update', '--backup-repository', REPOSITORY, '--backup-password-secret', 'restic');
  await swarmctl('proxy', 'enable');
  await swarmctl('notify', 'add', 'team', 'http://127.0.0.1:9/hook', '--delay', '24h');
  for (const version of [1, 2]) {
    writeFileSync(`${directory}/shop.yml`, compose(version));
    await swarmctl('stack', 'deploy', '--no-resolve-image', '-c', `${directory}/shop.yml`, 'shop');
  }
  await swarmctl('exec', 'shop_db.1', 'sh', '-c', `printf '${ROW}' > /data/row`);
  await swarmctl('volume', 'backup', 'shop_rows');
  await eventually(() => request(cluster, 'https://shop.test'), { timeoutMs: TIMEOUT_MS, what: 'the route' });
}

/** The stack as swarmctl prints it, without what changes when a node restarts. */
export async function describeStack(swarmctl: Swarmctl): Promise<Record<string, unknown>> {
  const services = await json<Service[]>(swarmctl, 'service inspect shop_site shop_db');
  return {
    services: services.map(({ id, spec, specVersion }) => ({ id, spec, specVersion })),
    revisions: await json(swarmctl, 'stack history shop'),
    receivers: await json(swarmctl, 'notify ls'),
    authority: await swarmctl('proxy', 'ca'),
  };
}

/** A response of the worker's proxy, with its headers. The certificate's dates need not suit this machine's clock. */
export function request({ lab, worker }: RecordedCluster, url: string): Promise<string> {
  const curl = ['curl', '-sSif', '--insecure', '--noproxy', '*', '--max-time', '10'];
  return mustRunCommand([
    ...lab.host('client').enterCommand,
    ...curl,
    '--connect-to',
    `::${worker.host.address}:`,
    url,
  ]);
}
