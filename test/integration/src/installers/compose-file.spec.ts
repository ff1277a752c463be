import { mkdtempSync, rmSync, symlinkSync } from 'node:fs';
import { fileURLToPath } from 'node:url';
import {
  buildTestImage,
  chosenEngine,
  ensureDebianPackages,
  eventually,
  Lab,
  mustRunCommand,
  needsPrograms,
  useEngine,
  type WebAnswer,
} from '@skep/testing';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { importBaseImage } from './base-image.ts';
import { buildRedisImage, REDIS_IMAGE, REDIS_SERVER } from '../redis-image.ts';

const COMPOSE_FILE = fileURLToPath(new URL('../../../../deploy/compose.yaml', import.meta.url));

/** Images are built, and a cluster of one node comes up. */
const COMPOSE_TIMEOUT_MS = 120_000;

const CURRENT_ENGINE = chosenEngine() === 'containerd' ? 'containerd' : 'current';

/** nft 1.0.6 crashes on nearly every command once nft 1.1 has made this map. */
const FOREIGN_MAP = 'add table ip other; add map ip other m { type ipv4_addr . inet_service : verdict; }';

const legacyTools = mkdtempSync('/var/tmp/skep-legacy-');
afterAll(() => rmSync(legacyTools, { recursive: true }));

async function useLegacyIptables(): Promise<void> {
  await useEngine('system');
  for (const name of ['iptables', 'ip6tables'].flatMap((base) => [base, `${base}-save`, `${base}-restore`])) {
    symlinkSync('/usr/sbin/xtables-legacy-multi', `${legacyTools}/${name}`);
  }
  process.env['PATH'] = `${legacyTools}:${process.env['PATH']}`;
}

// The images have this machine's nft, and iptables with the nft backend.
describe.each([
  { machine: 'a newer nft', useTools: () => useEngine(CURRENT_ENGINE) },
  { machine: 'legacy iptables', useTools: useLegacyIptables },
])('the images and the Compose file, on a machine with $machine,', ({ useTools }) => {
  /** Where this machine has its memory for sure. */
  const secretsDirectory = '/dev/shm/skep-it-compose';
  let lab: Lab | undefined;
  let compose: (args: readonly string[]) => Promise<string> = () => Promise.reject(new Error('there is no engine'));
  const host = (): ReturnType<Lab['host']> => {
    if (lab === undefined) throw new Error('the lab was not made');
    return lab.host('try');
  };
  const running = async (): Promise<string[]> => {
    const tasks = await host().engine.list(['com.docker.swarm.service.name=web']);
    return tasks.filter((task) => task.State === 'running').map((task) => task.Id);
  };

  beforeAll(async () => {
    await ensureDebianPackages(['docker-compose']);
    await useTools();
    const image = await buildTestImage();
    const hosts = [{ name: 'try', engine: true }];
    lab = await Lab.create({ name: 'it-compose', hosts, clients: ['client'], images: [image] });
    await mustRunCommand([...host().enterCommand, 'nft', FOREIGN_MAP]);
    const dockerHost = `unix://${host().dockerSocket}`;
    await importBaseImage(dockerHost, 'skep-base:host');
    const env = {
      DOCKER_HOST: dockerHost,
      DOCKER_BUILDKIT: '0',
      DOCKER_SOCKET: host().dockerSocket,
      SKEP_STATE_DIR: `${host().directory}/skep`,
      SKEP_SECRETS_DIR: secretsDirectory,
      SKEP_BASE_IMAGE: 'skep-base:host',
      SKEP_REDIS_IMAGE: REDIS_IMAGE,
      SKEP_REDIS_PASSWORD: 'a "quoted" $word',
    };
    compose = (args) =>
      mustRunCommand(['docker-compose', '--project-name', 'skep', '--file', COMPOSE_FILE, ...args], {
        env,
        timeoutMs: COMPOSE_TIMEOUT_MS,
      });
    await compose(['up', '--build', '--detach']);
  }, 600_000);

  afterAll(async () => {
    await lab?.destroy();
    rmSync(secretsDirectory, { recursive: true, force: true });
  });

  it('make a cluster that runs a service', async () => {
    const init = ['exec', '-T', 'manager', 'swarmctl', 'init', '--advertise-addr', host().address];
    const said = await eventually(() => compose(init), {
      timeoutMs: 30_000,
      what: 'the manager takes "swarmctl init"',
    });
    expect(said).toContain('The worker process on this node has also joined');
    const swarmctl = (line: string) => compose(['exec', '-T', 'manager', 'swarmctl', ...line.split(' ')]);
    await swarmctl('network create --attachable front');
    await swarmctl('secret create skep-settings /usr/lib/skep/package.json');
    await swarmctl(
      'service create --quiet --update-monitor 1s --name web --replicas 2 --network front -p 8080:80 ' +
        '--secret skep-settings skep/web:1',
    );
    const get = async () => lab?.host('client').probe().get(`http://${host().address}:8080/`);
    const answer = await eventually(get, { timeoutMs: 30_000, what: 'the published port answers' });
    expect((JSON.parse(answer?.body ?? '{}') as WebAnswer).version).toBe('1');
    const [task = ''] = await running();
    expect((await host().engine.exec(task, ['get-many', 'http://web/', '2'])).output).not.toContain('failed');
    expect((await host().engine.exec(task, ['cat', '/run/secrets/skep-settings'])).output).toContain('"type"');
  });

  it('resolve names for a user other than root in a task, and in a plain attached container', async () => {
    const docker = (line: string) =>
      mustRunCommand(['docker', '-H', `unix://${host().dockerSocket}`, ...line.split(' ')]);
    const [task = ''] = await running();
    expect(await docker(`exec --user 1000 ${task} get-many http://web/health 1`)).toBe('ok\n\n');
    await docker('run --detach --name plain --network front skep/web:1');
    await eventually(async () => expect(await docker('exec plain get-many http://web/health 1')).toBe('ok\n\n'), {
      timeoutMs: 30_000,
      what: 'the attached container reaches the service by its name',
    });
  });

  it("put their rules beside the engine's, and see the disk of its images", async () => {
    expect(await mustRunCommand([...host().enterCommand, 'iptables', '-S', 'DOCKER-USER'])).toContain('skep');
    const { body } = await host().probe().get('http://127.0.0.1:9324/metrics');
    expect(body).toMatch(/^skep_worker_image_disk_size_bytes\S* [1-9]/m);
  });

  it('come back to the same tasks after "down"', async () => {
    const before = await running();
    expect(before).toHaveLength(2);
    await compose(['down']);
    expect(await running()).toEqual(before);
    await compose(['up', '--detach']);
    const nodes = await eventually(
      async () => {
        const listed = await compose(['exec', '-T', 'manager', 'swarmctl', 'node', 'ls']);
        if (!/Ready +Active +Leader/.test(listed)) throw new Error(listed);
        return listed;
      },
      { timeoutMs: 30_000, what: 'the node is ready again' },
    );
    expect(nodes.trim().split('\n')).toHaveLength(2);
    expect(await running()).toEqual(before);
  });

  it('start a Redis with a password in the "redis" profile', needsPrograms({ redis: REDIS_SERVER }), async () => {
    await host().importImage(await buildRedisImage());
    await compose(['--profile', 'redis', 'up', '--detach']);
    const inManager = (line: string) => compose(['exec', '-T', 'manager', 'sh', '-c', line]);
    await inManager(`echo 'a "quoted" $word' | swarmctl secret create redis -`);
    const update = 'swarmctl cluster update --archive redis://127.0.0.1';
    await eventually(() => inManager(`${update} --archive-password-secret redis`), {
      timeoutMs: 30_000,
      what: 'the manager reaches Redis',
    });
    await expect(inManager(update)).rejects.toThrow(/NOAUTH/);
  });
});
