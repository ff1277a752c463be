import { mkdirSync, writeFileSync } from 'node:fs';
import { COMPOSE_LABELS, ONE_OFF_LABEL } from '@skep/objects';
import type { RecordedCluster } from './recorded-cluster.ts';
import { publish } from './recorded-upgrade.ts';
import { json, type Swarmctl } from './workload.ts';

/** Releases from this feature level on are recorded with the stack `diary`, which they have imported from Compose. */
export const IMPORT_LEVEL = 12;
export const IMPORTED = 'diary';
export const OLD_CONTAINER = 'diary-app-1';
export const LATER_ENTRY = 'written after the import';

const NETWORK = 'diary_default';
const FIRST_ENTRY = 'written under Compose';

/** The project's folder on the worker. */
export const oldFolderOf = ({ worker }: RecordedCluster): string => `${worker.host.directory}/${IMPORTED}`;

/** Creates the folder, the network and the stopped container, with the labels that Compose gives them. */
async function createOldProject(cluster: RecordedCluster, image: string, restartPolicy: string): Promise<void> {
  const [{ engine }, folder] = [cluster.worker.host, oldFolderOf(cluster)];
  mkdirSync(`${folder}/entries`, { recursive: true });
  writeFileSync(`${folder}/entries/first`, FIRST_ENTRY);
  const project = { [COMPOSE_LABELS.project]: IMPORTED };
  const networkLabels = { ...project, [COMPOSE_LABELS.network]: 'default' };
  await engine.json('POST', '/networks/create', { Name: NETWORK, Labels: networkLabels });
  await engine.json('POST', `/containers/create?name=${OLD_CONTAINER}`, {
    Image: image,
    StopTimeout: 0,
    Labels: {
      ...project,
      [COMPOSE_LABELS.service]: 'app',
      [COMPOSE_LABELS.number]: '1',
      [COMPOSE_LABELS.folder]: folder,
      [ONE_OFF_LABEL]: 'False',
    },
    HostConfig: { NetworkMode: NETWORK, Binds: [`${folder}/entries:/entries`], RestartPolicy: { Name: restartPolicy } },
  });
}

/** `swarmctl` must use a context. The image is a registry's, so that the recorded repository gets no copy of it. */
export async function createImport(cluster: RecordedCluster, swarmctl: Swarmctl, registry: string): Promise<void> {
  const [image, folder] = [`${registry}/${IMPORTED}:1`, `${cluster.lab.host('client').directory}/${IMPORTED}`];
  await publish(cluster, 1, image);
  await createOldProject(cluster, image, 'always');
  await cluster.worker.host.engine.json('POST', `/containers/${OLD_CONTAINER}/start`);
  const compose = `
services:
  app:
    image: ${image}
    restart: always
    stop_grace_period: 0s
    deploy: { update_config: { monitor: 500ms } }
    volumes: ["./entries:/entries"]
`;
  mkdirSync(folder);
  writeFileSync(`${folder}/compose.yaml`, compose);
  await swarmctl('import', 'compose', '--yes', '-c', `${folder}/compose.yaml`, IMPORTED);
  await swarmctl('exec', 'diary_app.1', 'sh', '-c', `printf '${LATER_ENTRY}' > /entries/later`);
}

/** Gives a new engine what an import leaves of the project: its stopped container, and a network that none can join. */
export async function loadOldProject(cluster: RecordedCluster): Promise<void> {
  const { engine } = cluster.worker.host;
  await createOldProject(cluster, 'skep/web:1', 'no');
  await engine.json('DELETE', `/networks/${NETWORK}`);
  await engine.json('POST', '/networks/create', { Name: NETWORK, ConfigOnly: true });
}

export async function describeImport(swarmctl: Swarmctl): Promise<Record<string, unknown>> {
  return {
    records: await json(swarmctl, `config inspect ${IMPORTED}.compose-import`),
    revisions: await json(swarmctl, `stack history ${IMPORTED}`),
  };
}
