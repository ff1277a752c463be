import { copyFileSync, mkdirSync, writeFileSync } from 'node:fs';
import path from 'node:path';
import type { Service } from '@skep/contracts';
import { staticBusybox } from '@skep/testing';
import type { RecordedCluster } from './recorded-cluster.ts';
import { json, type Swarmctl } from './workload.ts';

/** Releases from this feature level on are recorded with the stack `blog`, which has sent files and a built image. */
export const PROJECT_LEVEL = 11;
export const PROJECT = 'blog';
export const EDITED = 'edited by the container\n';

export const PROJECT_FILES = {
  Dockerfile: 'FROM scratch\nCOPY title /\n',
  title: 'built by the release\n',
  'site/index.html': 'sent by the release\n',
  'conf/edited.ini': 'as first sent\n',
  'conf/untouched.ini': 'as first sent\n',
};

const busyboxOf = ({ worker }: RecordedCluster): string => `${worker.host.directory}/busybox`;

/** Installs the BusyBox that the container mounts. The image has no program, to keep the recorded repository small. */
export async function installBusybox(cluster: RecordedCluster): Promise<void> {
  copyFileSync(await staticBusybox(), busyboxOf(cluster));
}

/** Writes the project with `changes` to a folder, and returns the path of its Compose file. */
export function writeProject(cluster: RecordedCluster, changes: Partial<typeof PROJECT_FILES> = {}): string {
  const folder = `${cluster.lab.host('client').directory}/${PROJECT}`;
  const compose = `
services:
  app:
    build: .
    command: [/busybox, sleep, "999999"]
    stop_grace_period: 0s
    deploy: { update_config: { monitor: 500ms } }
    volumes: ["./site:/site:ro", "./conf:/conf", "${busyboxOf(cluster)}:/busybox:ro"]
`;
  for (const [name, content] of Object.entries({ ...PROJECT_FILES, ...changes, 'compose.yaml': compose })) {
    mkdirSync(path.dirname(`${folder}/${name}`), { recursive: true });
    writeFileSync(`${folder}/${name}`, content);
  }
  return `${folder}/compose.yaml`;
}

/** `swarmctl` must use a context: through a manager's socket, a relative path is a path of the nodes. */
export async function createProject(cluster: RecordedCluster, swarmctl: Swarmctl): Promise<void> {
  await installBusybox(cluster);
  await swarmctl('stack', 'deploy', '--build', '--message', 'first post', '-c', writeProject(cluster), PROJECT);
  await swarmctl('exec', 'blog_app.1', '/busybox', 'sh', '-c', `echo -n '${EDITED}' > /conf/edited.ini`);
}

/** The project as swarmctl prints it, without what changes when a node restarts. */
export async function describeProject(swarmctl: Swarmctl): Promise<Record<string, unknown>> {
  return {
    spec: (await json<Service[]>(swarmctl, 'service inspect blog_app'))[0]?.spec,
    revisions: await json(swarmctl, `stack history ${PROJECT}`),
  };
}
