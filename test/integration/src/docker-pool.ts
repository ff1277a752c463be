import { mkdtempSync } from 'node:fs';
import { tmpdir } from 'node:os';
import {
  buildTestImage,
  type ClusterNode,
  type CommandResult,
  condaForgeProgram,
  eventually,
  LabCluster,
  runCommand,
} from '@skep/testing';
import { afterAll, beforeAll } from 'vitest';
import { ClusterFixture, SETTLE_TIMEOUT_MS } from './cluster-fixture.ts';

/** The stock docker CLI; undefined when it cannot be had, and the tests are skipped. */
export const DOCKER = await condaForgeProgram('docker', 'docker-cli');

/**
 * A pool for all tests of a file: the manager m1 without an engine, and three engines on w1 to w3. w1 is promoted, so
 * that clients talk to a follower on a machine with an engine, as in a real installation.
 */
export function poolForFile(name: string): DockerPool {
  const pool = new DockerPool();
  beforeAll(async () => {
    const images = await Promise.all([buildTestImage(), buildTestImage({ version: '2' })]);
    pool.cluster = await LabCluster.create({ name, managerCount: 1, workerCount: 3, images });
    await pool.cluster.mustSwarmctl(['node', 'promote', 'w1']);
    await eventually(() => pool.nodes(pool.entry.promoted), { timeoutMs: SETTLE_TIMEOUT_MS, what: 'w1 is a manager' });
  });
  afterAll(async () => {
    pool.closeChannels();
    await pool.maybeCluster?.destroy();
  });
  return pool;
}

export class DockerPool extends ClusterFixture {
  /** DOCKER_CONFIG, so that no context or plugin of the user's applies. */
  readonly configDirectory = mkdtempSync(`${tmpdir()}/skep-docker-config-`);

  /** The node whose Docker API the clients use. */
  get entry(): ClusterNode {
    return this.cluster.node('w1');
  }

  environment(on = this.entry): Record<string, string> {
    return { DOCKER_HOST: `unix://${on.dockerApiSocketPath}`, DOCKER_CONFIG: this.configDirectory };
  }

  docker(args: readonly string[], options: { on?: ClusterNode; input?: string } = {}): Promise<CommandResult> {
    const input = options.input === undefined ? {} : { input: options.input };
    const env = this.environment(options.on);
    return runCommand([DOCKER ?? 'docker', ...args], { env, timeoutMs: SETTLE_TIMEOUT_MS, ...input });
  }

  /** The trimmed output of a command that must succeed. */
  async mustDocker(...args: string[]): Promise<string> {
    const { code, stdout, stderr } = await this.docker(args);
    if (code !== 0) throw new Error(`docker ${args.join(' ')}: exit ${code}\n${stderr}${stdout}`);
    return stdout.trim();
  }
}
