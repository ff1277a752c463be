import { writeFile } from 'node:fs/promises';
import { createRepository } from '@skep/testing';
import { DATA_NODE, type DemoCluster } from './demo-cluster.ts';

/** A service that runs `script` on its volume when it starts, as a migration would. */
const composeFile = (image: string, script: string): string => `services:
  db:
    image: ${image}
    command: [sh, -c, "${script}; exec web"]
    volumes: [data:/data]
    deploy:
      placement: { constraints: [node.hostname == ${DATA_NODE}] }
      update_config: { monitor: 100ms }
      rollback_config: { monitor: 100ms }
volumes: { data: {} }
`;

/** Deploys a release that destroys data, and takes it back. Returns the commands with their output. */
export async function rollBackWithData(cluster: DemoCluster, directory: string): Promise<string> {
  const files = {
    password: 'demo',
    'good.yaml': composeFile(cluster.image, 'test -e /data/notes || echo Buy milk > /data/notes'),
    'bad.yaml': composeFile(cluster.image, 'echo destroyed > /data/notes'),
  };
  createRepository(`${directory}/backups`, files.password);
  for (const [name, content] of Object.entries(files)) await writeFile(`${directory}/${name}`, content);
  let transcript = '';
  for (const line of [
    'secret create restic ./password',
    'cluster update --backup-repository ./backups --backup-password-secret restic',
    'stack deploy --quiet -c ./good.yaml notes',
    'exec notes_db cat /data/notes',
    'stack deploy --quiet --backup -c ./bad.yaml notes',
    'exec notes_db cat /data/notes',
    'stack rollback --with-data --yes notes',
    'exec notes_db cat /data/notes',
  ]) {
    const args = line.split(' ').map((word) => word.replace('./', `${directory}/`));
    transcript += `$ swarmctl ${args.join(' ')}\n${await cluster.swarmctl(args)}`;
  }
  return transcript;
}
