import { existsSync, mkdirSync, readFileSync, writeFileSync } from 'node:fs';
import { condaForgeProgram, ensureDebianPackages, eventually, needsPrograms, type WebAnswer } from '@skep/testing';
import { beforeAll, describe, expect, it } from 'vitest';
import { containerOf, SETTLE_TIMEOUT_MS } from '../cluster-fixture.ts';
import { DOCKER, poolForFile } from '../docker-pool.ts';

const TRAEFIK = await condaForgeProgram('traefik', 'traefik');

const GUIDE = readFileSync(new URL('../../../../docs/guides/traefik.md', import.meta.url), 'utf8');
const [PROXY_STACK = '', APP_STACK = ''] = [...GUIDE.matchAll(/```yaml\n(.*?)```/gs)].map(([, yaml]) => yaml);

describe('service discovery through the Docker API', needsPrograms({ docker: DOCKER }), () => {
  const pool = poolForFile('dockerdiscovery');
  const soon = <T>(what: string, check: () => Promise<T>) => eventually(check, { timeoutMs: SETTLE_TIMEOUT_MS, what });

  async function deploy(name: string, yaml: string) {
    const file = `${pool.configDirectory}/${name}.yml`;
    writeFileSync(file, yaml);
    await pool.mustDocker('stack', 'deploy', '--detach', '--resolve-image', 'never', '-c', file, name);
  }

  beforeAll(async () => {
    await pool.mustDocker('network', 'create', '--driver', 'overlay', 'public');
    await deploy('app', APP_STACK.replace(/nginx:\S+/, 'skep/web:1'));
    await pool.running('app_web', 3);
  });

  describe("Traefik's swarm provider, deployed as the guide says", needsPrograms({ traefik: TRAEFIK }), () => {
    async function curl(url: string, ...options: string[]) {
      const { address } = pool.cluster.node('w3').host;
      const resolve = ['80', '443'].flatMap((port) => ['--resolve', `app.example.com:${port}:${address}`]);
      const argv = ['curl', '--silent', '--insecure', '--noproxy', '*', '--max-time', '5', ...resolve, ...options, url];
      return (await pool.cluster.client.exec(argv)).stdout;
    }

    async function reachesAllTasks(count: number) {
      const expected = (await pool.running('app_web', count)).map((task) => containerOf(task).slice(0, 12));
      await soon(`Traefik routes to ${count} tasks`, async () => {
        const seen = new Set<string>();
        for (let sent = 0; sent < 2 * count; sent += 1) {
          seen.add((JSON.parse(await curl('https://app.example.com/')) as WebAnswer).hostname);
        }
        expect([...seen].sort()).toEqual(expected.sort());
      });
    }

    beforeAll(async () => {
      // The lab has neither a registry nor an ACME server: the program is mounted, and serves its default certificate.
      const loader = ['/lib', '/lib64'].filter(existsSync).map((path) => `${path}:${path}`);
      const mounts = [`${TRAEFIK}:/traefik`, ...loader];
      const stack = PROXY_STACK.replace(/image: .*/, 'image: skep/web:1\n    entrypoint: [/traefik]')
        .replace('    ports:', '    deploy: { placement: { constraints: [node.role == worker] } }\n$&')
        .replace('    volumes:\n', `$&${mounts.map((mount) => `      - ${mount}:ro\n`).join('')}`)
        .replace(/^ +- --certificatesResolvers.*\n/gm, '')
        .replace('tls.certResolver=letsencrypt', 'tls=true')
        .replace(
          'command:\n',
          '$&      - --providers.swarm.refreshSeconds=1\n      - --global.checkNewVersion=false\n',
        );
      await deploy('proxy', stack);
    });

    it('routes HTTPS requests to every task, and redirects HTTP', async () => {
      await reachesAllTasks(3);
      expect(await curl('http://app.example.com/', '--head')).toContain('Location: https://app.example.com/');
    });

    it('follows the replicas', async () => {
      await pool.mustDocker('service', 'scale', '--detach', 'app_web=4');
      await reachesAllTasks(4);
    });

    it('uses the virtual IP when a label says so, without a restart of tasks', async () => {
      const before = (await pool.runningTasks('app_web')).map(({ id }) => id);
      const labels = ['traefik.swarm.lbswarm=true', 'traefik.http.routers.app.rule=Path(`/health`)'];
      await pool.mustDocker(
        'service',
        'update',
        '--detach',
        ...labels.flatMap((one) => ['--label-add', one]),
        'app_web',
      );
      await soon('Traefik has the new labels', async () =>
        expect(await curl('https://app.example.com/')).toContain('404'),
      );
      expect(await curl('https://app.example.com/health')).toContain('ok');
      expect((await pool.runningTasks('app_web')).map(({ id }) => id)).toEqual(before);
    });
  });

  it('gives Prometheus its targets in the roles services, tasks and nodes', async () => {
    await ensureDebianPackages(['prometheus']);
    const { client, managers, workers } = pool.cluster;
    const exporter = '--name exporter --mode global --publish mode=host,target=80,published=9100 skep/web:1';
    await pool.mustDocker(...`service create --detach --no-resolve-image ${exporter}`.split(' '));
    const directory = `${client.directory}/prometheus`;
    const host = `unix://${pool.entry.dockerApiSocketPath}`;
    const filters = { services: [{ name: 'name', values: ['app_web'] }], tasks: [], nodes: [] };
    const scrape_configs = Object.entries(filters).map(([role, filters]) => ({
      job_name: role,
      dockerswarm_sd_configs: [{ host, role, filters, port: 1234, refresh_interval: '1s' }],
      // Targets are only discovered here, never scraped.
      relabel_configs: [{ action: 'drop', source_labels: ['job'], regex: role }],
    }));
    mkdirSync(directory, { recursive: true });
    writeFileSync(`${directory}/prometheus.yml`, JSON.stringify({ scrape_configs }));
    await client.spawn([
      'prometheus',
      `--config.file=${directory}/prometheus.yml`,
      `--storage.tsdb.path=${directory}/data`,
      `--web.listen-address=${client.address}:9090`,
    ]);

    const { service } = await pool
      .control(pool.entry.promoted)
      .getService({ reference: 'app_web' }, { deadlineMs: 10_000 });
    const target = (address = '') => `${address}:1234`;
    const expected = {
      services: service.endpoint.virtualIps.map(({ address }) => target(address)),
      tasks: (await pool.runningTasks('app_web')).map(({ networks }) => target(networks[0]?.address)).sort(),
      exporter: workers.map(({ host }) => `${host.address}:9100`).sort(),
      nodes: [...managers, ...workers].map((node) => target(node.host.address)).sort(),
    };
    await soon('Prometheus has all targets', async () => {
      const { body } = await client.probe().get(`http://${client.address}:9090/api/v1/targets`);
      const found: Record<string, string>[] = JSON.parse(body).data.droppedTargets.map(
        (one: { discoveredLabels: object }) => one.discoveredLabels,
      );
      const addresses = (job: string, label: string, value: RegExp) =>
        found
          .filter((one) => one['job'] === job && value.test(one[`__meta_dockerswarm_${label}`] ?? ''))
          .map((one) => one['__address__'])
          .sort();
      expect({
        services: addresses('services', 'network_name', /^public$/),
        tasks: addresses('tasks', 'service_label_traefik_enable', /^true$/),
        exporter: addresses('tasks', 'service_name', /^exporter$/),
        nodes: addresses('nodes', 'node_role', /^(manager|worker)$/),
      }).toEqual(expected);
    });
  });
});
