import { writeFileSync } from 'node:fs';
import { fileURLToPath } from 'node:url';
import {
  buildTestImage,
  condaForgeProgram,
  eventually,
  LabCluster,
  type LabHost,
  mustRunCommand,
  S3_CREDENTIALS,
  S3_KEYS,
  serveS3,
} from '@skep/testing';

export const REPOSITORY_KINDS = ['directory', 's3'] as const;
export type RepositoryKind = (typeof REPOSITORY_KINDS)[number];

const PASSWORD = 'a password';
const S3 = { port: '9000', linkPort: '9001', roundTripMs: '50' } as const;
const SLOW_LINK = fileURLToPath(new URL('./slow-link-process.ts', import.meta.url));
const COMMAND_TIMEOUT_MS = 30 * 60_000;
const LINK_TIMEOUT_MS = 30_000;

/** Dollar signs are doubled for Compose. */
const WRITER = `trap 'exit 0' TERM; while :; do for d in /data/*; do echo row >> $$d/log; done; usleep 100000; done`;

/** A cluster with one worker, and two repositories of one kind: Skep's, and one for plain restic. */
export class BackupSite {
  readonly worker: LabHost;
  /** Those of the manager and the worker. */
  readonly hosts: readonly LabHost[];
  readonly #cluster: LabCluster;
  readonly #service: object;
  /** What the two repositories are below. */
  readonly #storage: string;

  private constructor(cluster: LabCluster, service: object, storage: string) {
    this.worker = cluster.node('w1').host;
    this.hosts = [cluster.node('m1').host, this.worker];
    this.#cluster = cluster;
    this.#service = service;
    this.#storage = storage;
  }

  static async create(kind: RepositoryKind, isWriting: boolean): Promise<BackupSite> {
    const image = await buildTestImage();
    const name = `bench-b${process.pid}`;
    const cluster = await LabCluster.create({ name, managerCount: 1, workerCount: 1, images: [image] });
    try {
      const service = { image: image.reference, ...(isWriting ? { command: ['sh', '-c', WRITER] } : {}) };
      await createRepositories(cluster.client.directory);
      const storage = kind === 's3' ? await startDistantS3(cluster.client) : cluster.client.directory;
      const site = new BackupSite(cluster, service, storage);
      await site.#useRepository();
      return site;
    } catch (error) {
      await cluster.destroy();
      throw error;
    }
  }

  /** Deploys a stack whose services each have so many volumes, and returns the volumes' paths. */
  async deploy(stack: string, serviceCount: number, volumeCount: number): Promise<string[]> {
    const groups = Array.from({ length: serviceCount }, (_, service) =>
      Array.from({ length: volumeCount }, (_, volume) => `s${service}v${volume}`),
    );
    const services = groups.map((keys, at): [string, object] => [
      `s${at}`,
      { ...this.#service, volumes: keys.map((key) => `${key}:/data/${key}`) },
    ]);
    const volumes = groups.flat().map((key): [string, object] => [key, {}]);
    const file = `${this.#cluster.client.directory}/${stack}.yaml`;
    writeFileSync(
      file,
      JSON.stringify({ services: Object.fromEntries(services), volumes: Object.fromEntries(volumes) }),
    );
    await this.#cluster.mustSwarmctl(['stack', 'deploy', '--quiet', '-c', file, stack]);
    const pathOf = async (key: string): Promise<string> =>
      (await this.worker.engine.json<{ Mountpoint: string }>('GET', `/volumes/${stack}_${key}`)).Mountpoint;
    return await Promise.all(groups.flat().map(pathOf));
  }

  async backUp(stack: string): Promise<void> {
    await this.#cluster.mustSwarmctl(['stack', 'backup', '--quiet', stack]);
  }

  async restore(stack: string): Promise<void> {
    await this.#cluster.mustSwarmctl(['stack', 'restore', '--quiet', '--yes', stack]);
  }

  /** Runs plain restic on the worker's host. */
  async restic(words: readonly string[]): Promise<void> {
    const flags = ['--quiet', '--repo', `${this.#storage}/plain`];
    await mustRunCommand([...this.worker.enterCommand, 'restic', ...flags, ...words], {
      env: { ...S3_KEYS, RESTIC_PASSWORD: PASSWORD, RESTIC_CACHE_DIR: `${this.worker.directory}/restic-cache` },
      timeoutMs: COMMAND_TIMEOUT_MS,
    });
  }

  /** Writes out what is in the page cache, so that the next measurement does not pay for it. */
  async flush(): Promise<void> {
    await mustRunCommand(['sync', '-f', this.worker.directory], { timeoutMs: COMMAND_TIMEOUT_MS });
  }

  async destroy(): Promise<void> {
    await this.#cluster.destroy();
  }

  async #useRepository(): Promise<void> {
    const { directory } = this.#cluster.client;
    for (const [name, content] of Object.entries({ password: PASSWORD, keys: S3_CREDENTIALS })) {
      writeFileSync(`${directory}/${name}`, content);
      await this.#cluster.mustSwarmctl(['secret', 'create', name, `${directory}/${name}`]);
    }
    const secrets = ['--backup-password-secret', 'password', '--backup-credentials-secret', 'keys'];
    await this.#cluster.mustSwarmctl(['cluster', 'update', '--backup-repository', `${this.#storage}/skep`, ...secrets]);
  }
}

/** One is a copy, because restic fits a key's cost to the machine's speed at that moment. */
async function createRepositories(directory: string): Promise<void> {
  await mustRunCommand(['restic', 'init', '--repo', `${directory}/skep`], { env: { RESTIC_PASSWORD: PASSWORD } });
  await mustRunCommand(['cp', '-a', `${directory}/skep`, `${directory}/plain`]);
}

/** Serves the folders in the host's directory as buckets, behind a slow link. Returns the server's URL for restic. */
async function startDistantS3(host: LabHost): Promise<string> {
  const rclone = await condaForgeProgram('rclone', 'rclone', { ignoresPath: true });
  if (rclone === undefined) throw new Error('The S3 server needs rclone. Pass --repository directory.');
  await serveS3(host, rclone, host.directory, `127.0.0.1:${S3.port}`);
  await host.spawn([process.execPath, SLOW_LINK, S3.linkPort, S3.port, S3.roundTripMs]);
  await eventually(async () => (await host.exec(['ss', '-Hltn', `sport = :${S3.linkPort}`])).stdout !== '', {
    timeoutMs: LINK_TIMEOUT_MS,
    what: 'the slow link listens',
  });
  return `s3:http://${host.address}:${S3.linkPort}`;
}
