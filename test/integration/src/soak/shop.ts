import type { ClusterNode } from '@skep/testing';
import { DB_SERVICE, PREFIX } from '../postgres-service.ts';
import type { Run } from './run.ts';

export const STACK = 'shop';
export const VOLUME = 'shop_pgdata';
/** A rename switches a service between its two names. */
export const SERVICE_NAMES = { database: ['shop_db', 'shop_store'], web: ['shop_web', 'shop_front'] };
export const WEB_PORT = 8080;
export const WEB_REPLICAS = 2;

/** One version of the stack. Each service's containers carry its version as a label. */
export interface Release {
  readonly dbName: 'db' | 'store';
  readonly dbVersion: number;
  readonly webName: 'web' | 'front';
  readonly webVersion: number;
}

export interface Replica {
  readonly node: ClusterNode;
  readonly containerId: string;
  readonly isDatabase: boolean;
  /** Such as "web@3". */
  readonly version: string;
}

export function composeFile({ dbName, dbVersion, webName, webVersion }: Release, isBroken: boolean): string {
  return `
services:${DB_SERVICE.replace('db:', `${dbName}:`)}
    labels: { soak.version: "${dbVersion}" }
  ${webName}:
    image: skep/web:1
    command: [${isBroken ? '/bin/false' : '/bin/web'}]
    labels: { soak.version: "${webVersion}" }
    ports: ["${WEB_PORT}:80"]
    healthcheck: { test: [CMD, /bin/healthy], interval: 2s, start_period: 1m }
    deploy:
      replicas: ${WEB_REPLICAS}
      restart_policy: { delay: 1s }
      update_config: { monitor: 2s, order: start-first }
volumes:
  pgdata:
    x-backup:
      keep: { last: 4 }
      dump: ${PREFIX}/bin/pg_dump -U postgres postgres
      restore: ${PREFIX}/bin/psql -U postgres -v ON_ERROR_STOP=1
`;
}

/** The stack's running or paused containers, as the engines themselves list them. An engine with a fault may not. */
export async function replicas(run: Run): Promise<Replica[]> {
  const lists = run.cluster.workers.map(async (node) => {
    const containers = await node.host.engine.list(['soak.version']).catch((error: unknown) => {
      if (!run.faulty.includes(node)) throw error;
      return [];
    });
    return containers.flatMap(({ Id, Names, State, Labels }) => {
      const [, service] = /^\/shop_(db|store|web|front)\./.exec(Names[0] ?? '') ?? [];
      if (service === undefined || (State !== 'running' && State !== 'paused')) return [];
      const isDatabase = service === 'db' || service === 'store';
      return [{ node, containerId: Id, isDatabase, version: `${service}@${Labels['soak.version']}` }];
    });
  });
  return (await Promise.all(lists)).flat();
}
