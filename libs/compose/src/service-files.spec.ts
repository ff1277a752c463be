import { readServiceFiles } from './service-files.ts';
import { emptyServiceSpec } from '@skep/objects';
import { describe, expect, it } from 'vitest';

function read(content: string, environment: Readonly<Record<string, string>> = {}) {
  return readServiceFiles([{ name: 'web.yaml', bytes: Buffer.from(content) }], environment);
}

function problemsOf(content: string): readonly string[] {
  const result = read(content);
  return result.kind === 'problems' ? result.lines : [];
}

describe('a good file', () => {
  it('keeps values as written, also behind an anchor, and expands no variable', () => {
    const content = 'name: web\nimage: bb\nlabels: &shared {A: True, B: 1.10, C: $HOME}\nenvironment: {<<: *shared}\n';
    expect(read(content, { HOME: '/root' })).toMatchObject({
      services: [{ spec: { task: { container: { env: ['A=True', 'B=1.10', 'C=$HOME'] } } } }],
    });
  });

  it('means the same when it is saved on Windows with quoted numbers', () => {
    const bytes = Buffer.from('\ufeffname: web \r\nimage: bb\r\ndeploy:\r\n  replicas: "2"\r\n', 'utf16le');
    const clean = read('name: web\nimage: bb\ndeploy:\n  replicas: 2\n');
    expect(clean.kind).toBe('services');
    expect(readServiceFiles([{ name: 'web.yaml', bytes }], {})).toEqual(clean);
  });

  it('has no merge tags', () => {
    expect(problemsOf('name: web\nimage: bb\nports: !reset []\n')).toEqual([
      'web.yaml:3:15: !reset is only for merging Compose files. Remove the tag.',
    ]);
  });

  it('needs no more than name and image', () => {
    const result = read('name: web\nimage: nginx\n');
    expect(result).toEqual({
      kind: 'services',
      warnings: [],
      services: [{ spec: emptyServiceSpec('web', 'nginx'), modePlace: 'web.yaml:1:1' }],
      networks: [],
      volumes: [],
      files: [],
    });
  });

  it('names the services that it depends on, in Compose’s forms', () => {
    const specOf = (lines: string) => {
      const result = read(`name: web\nimage: nginx\n${lines}`);
      return result.kind === 'services' ? result.services[0]?.spec.dependsOn : result.lines;
    };
    expect(specOf('depends_on: [db, cache]\n')).toEqual({ services: [{ service: 'db' }, { service: 'cache' }] });
    expect(specOf('depends_on: { db: { condition: service_healthy }, setup: { condition: completed } }\n')).toEqual({
      services: [
        { service: 'db', condition: 'healthy' },
        { service: 'setup', condition: 'completed' },
      ],
    });
    expect(specOf('depends_on: { db: { condition: running } }\n')).toEqual([
      expect.stringMatching(
        /^web.yaml:3:\d+: depends_on.db.condition: invalid value "running". Expected started, /,
      ) as unknown,
    ]);
    expect(specOf('depends_on: [web]\n')).toEqual([
      expect.stringContaining('invalid value "web". Expected another service') as unknown,
    ]);
  });

  it("may name an engine's own network, alone", () => {
    const result = read('name: web\nimage: nginx\nnetwork_mode: host\n');
    const spec = result.kind === 'services' ? result.services[0]?.spec : undefined;
    expect(spec?.task.networks).toEqual([{ target: 'host', aliases: [] }]);
    expect(problemsOf('name: web\nimage: nginx\nnetwork_mode: host\nnetworks: [a]\n')).toEqual([
      'web.yaml:3:15: network_mode: "host" cannot be combined with networks. Set only one of the two keys.',
    ]);
    expect(problemsOf('name: web\nimage: nginx\nnetwork_mode: none\nports: [80]\n')).toHaveLength(1);
  });

  it('has directories in memory beside its volumes', () => {
    const mountsOf = (lines: string) => {
      const result = read(`name: web\nimage: nginx\n${lines}`);
      return result.kind === 'services' ? result.services[0]?.spec.task.container.mounts : result.lines;
    };
    expect(mountsOf('volumes: ["data:/data"]\ntmpfs: [/run, "/tmp:size=64m"]\n')).toMatchObject([
      { type: 'volume', target: '/data' },
      { type: 'tmpfs', target: '/run' },
      { type: 'tmpfs', target: '/tmp', tmpfsSizeBytes: 2 ** 26 },
    ]);
    expect(mountsOf('volumes: ["data:/run"]\ntmpfs: /run\n')).toEqual([
      'web.yaml:4:8: tmpfs: invalid value "/run". Expected each target only once.',
    ]);
  });

  it('says how its updates go', () => {
    const result = read('name: web\nimage: nginx\ndeploy: { update_config: { canary: 2, progress_deadline: 5m } }\n');
    const spec = result.kind === 'services' ? result.services[0]?.spec : undefined;
    expect(spec?.update).toMatchObject({ canary: 2, progressDeadlineMs: 300_000 });
    expect(problemsOf('name: web\nimage: nginx\ndeploy: { rollback_config: { canary: 2 } }\n')).toHaveLength(1);
  });

  it('may hold networks beside services', () => {
    const front = 'kind: Network\nname: front\nattachable: true\ndriver_opts: { mtu: 1400 }\n';
    const addresses = 'ipam: { config: [{ subnet: 10.70.0.0/24, gateway: 10.70.0.9 }] }\n';
    const result = read(`${front}${addresses}---\nname: web\nimage: nginx\n`);
    expect(result.kind === 'services' && result.services.map(({ spec }) => spec.annotations.name)).toEqual(['web']);
    expect(result.kind === 'services' && result.networks).toEqual([
      {
        annotations: { name: 'front', labels: {} },
        subnet: '10.70.0.0/24',
        gateway: '10.70.0.9',
        internal: false,
        attachable: true,
        driverOptions: { mtu: '1400' },
      },
    ]);
  });

  it('may give a network an IPv6 subnet of its own, in an entry without more', () => {
    const network = (config: string, more = 'enable_ipv6: true\n'): string =>
      `kind: Network\nname: dual\n${more}ipam: { config: [${config}] }\n`;
    const both = '{ gateway: 10.70.0.9, subnet: 10.70.0.0/24 }, { subnet: "fd00:70::/64" }';
    const result = read(network(both));
    expect(result.kind === 'services' && result.networks).toMatchObject([
      { subnet: '10.70.0.0/24', gateway: '10.70.0.9', ipv6: { subnet: 'fd00:70::/64' } },
    ]);
    expect(problemsOf(network(both, ''))[0]).toContain('Expected IPv6 to be enabled for an IPv6 subnet');
    expect(problemsOf(network('{ subnet: "fd00:70::/64", gateway: "fd00:70::9" }'))[0]).toContain('with only a subnet');
    expect(problemsOf(network('{ subnet: "fe80::/64" }'))[0]).toContain('Expected an IPv6 network in CIDR format');
  });

  it('becomes a spec with all that is said', () => {
    const result = read(WHOLE, { INHERITED: 'from here' });
    expect(result.kind === 'services' ? result.services[0]?.spec : result.lines).toEqual({
      annotations: { name: 'web', labels: { team: 'blue' } },
      task: {
        container: {
          ...emptyServiceSpec('web', 'nginx:1.27').task.container,
          command: ['/bin/sh', '-c'],
          args: ['sleep', '1.10'],
          env: ['LEVEL=1.10', 'ON=true', 'EMPTY=', 'INHERITED=from here'],
          labels: { tier: 'front' },
          hostname: 'web',
          dir: '/srv',
          user: '1000',
          tty: true,
          init: false,
          stopSignal: 'SIGINT',
          stopGracePeriodMs: 90_000,
          health: {
            test: ['CMD-SHELL', 'true'],
            intervalMs: 5_000,
            timeoutMs: 0,
            startPeriodMs: 0,
            startIntervalMs: 1000,
            retries: 2,
          },
          mounts: [
            { type: 'bind', source: '/etc/ssl', target: '/ssl', readOnly: true, tmpfsSizeBytes: 0 },
            { type: 'tmpfs', source: '', target: '/run', readOnly: false, tmpfsSizeBytes: 64 * 1024 ** 2 },
          ],
          hosts: ['10.0.0.9 db'],
          dns: { nameservers: ['1.1.1.1'], search: [], options: ['ndots:1'] },
          capabilityAdd: ['CAP_NET_ADMIN'],
          sysctls: { 'net.core.somaxconn': '1024' },
          ulimits: [{ name: 'nofile', soft: 1024, hard: 2048 }],
        },
        resources: {
          limits: { nanoCpus: 500_000_000, memoryBytes: 256 * 1024 ** 2, pids: 0 },
          reservations: {
            nanoCpus: 0,
            memoryBytes: 64 * 1024 ** 2,
            pids: 0,
            generic: { items: [{ kind: 'gpu', count: 2, values: [] }] },
          },
        },
        restart: { condition: 'on-failure', delayMs: 1_000, maxAttempts: 3, windowMs: 60_000 },
        placement: {
          constraints: ['node.labels.disk == ssd'],
          preferences: [{ spreadDescriptor: 'node.labels.zone' }],
          maxReplicasPerNode: 2,
          platforms: [],
          affinities: [
            { weight: 50, node: 'node.labels.disk in (ssd, nvme)', service: '', domain: '' },
            { weight: -20, node: '', service: 'db', domain: 'node.labels.zone' },
          ],
          strategy: 'binpack',
          priority: 10,
        },
        networks: [
          { target: 'front', aliases: ['www'] },
          { target: 'back', aliases: [] },
        ],
        forceUpdate: 0,
        fenceAfterMs: 30_000,
      },
      mode: { kind: 'replicated', replicas: 3 },
      update: { parallelism: 2, delayMs: 0, monitorMs: 1_000, maxFailureRatio: 0.5, order: 'start-first' },
      rollback: { delayMs: 0, failureAction: 'continue', maxFailureRatio: 0 },
      endpoint: {
        mode: 'vip',
        ports: [
          { name: '', protocol: 'tcp', targetPort: 80, publishedPort: 8080, publishMode: 'ingress' },
          { name: '', protocol: 'udp', targetPort: 53, publishedPort: 53, publishMode: 'host' },
          { name: '', protocol: 'tcp', targetPort: 443, publishedPort: 0, publishMode: 'ingress' },
          { name: '', targetPort: 80, publishedPort: 8081, hostAddress: '127.0.0.1', proxyProtocol: 'v2' },
          { name: '', targetPort: 80, publishedPort: 8082, hostInterface: 'eth1' },
        ],
        sessionAffinity: 'client-address',
        weightLabel: 'weight',
        canaryPercent: 10,
      },
      disruption: { maxUnavailable: 1 },
      onNodeDown: { action: 'replace', delayMs: 90_000 },
      rebalance: 'continuous',
    });
  });

  it('may be a job with a schedule', () => {
    const schedule =
      'schedule: { cron: "*/5 * * * *", time_zone: Europe/Berlin, history: { failed: 5 }, suspend: true }';
    const result = read(
      `name: a\nimage: a\ndeploy: { mode: replicated-job, replicas: 9, max_concurrent: 3 }\n${schedule}\n`,
    );
    expect(result.kind === 'services' ? result.services[0]?.spec : result.lines).toMatchObject({
      mode: { kind: 'replicated-job', totalCompletions: 9, maxConcurrent: 3 },
      schedule: {
        cron: '*/5 * * * *',
        timeZone: 'Europe/Berlin',
        history: { succeeded: 3, failed: 5 },
        suspend: true,
      },
    });
  });

  it('may hold several documents, anchors and empty ends', () => {
    const result = read('name: a\nimage: &image nginx\n---\nname: b\nimage: redis\n---\n');
    const names = result.kind === 'services' ? result.services.map(({ spec }) => spec.annotations.name) : result.lines;
    expect(names).toEqual(['a', 'b']);
  });
});

const WHOLE = `
kind: Service
name: web
image: nginx:1.27
entrypoint: /bin/sh -c
command: [sleep, 1.10]
environment: { LEVEL: 1.10, ON: true, EMPTY: "", INHERITED: }
labels: [tier=front]
ports:
  - 8080:80
  - { target: 53, published: 53, protocol: udp, mode: host }
  - 443
  - { target: 80, published: 127.0.0.1:8081, proxy_protocol: v2 }
  - { target: 80, published: 8082, interface: eth1 }
networks:
  front: { aliases: [www] }
  back:
hostname: web
working_dir: /srv
user: 1000
tty: true
init: false
stop_signal: SIGINT
stop_grace_period: 1m30s
healthcheck: { test: "true", interval: 5s, start_interval: 1s, retries: 2 }
volumes:
  - /etc/ssl:/ssl:ro
  - { type: tmpfs, target: /run, tmpfs: { size: 64m } }
extra_hosts: { db: 10.0.0.9 }
dns: 1.1.1.1
dns_opt: ["ndots:1"]
cap_add: [net_admin]
sysctls: { net.core.somaxconn: 1024 }
ulimits: { nofile: { soft: 1024, hard: 2048 } }
deploy:
  replicas: 3
  endpoint_mode: vip
  session_affinity: client-address
  weight_label: weight
  canary_percent: 10
  labels: { team: blue }
  placement:
    constraints: [node.labels.disk == ssd]
    preferences: [{ spread: node.labels.zone }]
    max_replicas_per_node: 2
    strategy: binpack
    priority: 10
    affinities:
      - { weight: 50, node: "node.labels.disk in (ssd, nvme)" }
      - { weight: -20, service: db, domain: node.labels.zone }
  disruption: { max_unavailable: 1 }
  rebalance: continuous
  fence_after: 30s
  on_node_down: replace-after 90s
  resources:
    limits: { cpus: 0.5, memory: 256m }
    reservations: { memory: 64m, generic_resources: [{ discrete_resource_spec: { kind: gpu, value: 2 } }] }
  restart_policy: { condition: on-failure, delay: 1s, max_attempts: 3, window: 1m }
  update_config: { parallelism: 2, monitor: 1s, max_failure_ratio: 0.5, order: start-first }
  rollback_config: { failure_action: continue }
`;

describe('a bad file', () => {
  it('is told which of its keys are for Windows alone', () => {
    const lines = 'isolation: hyperv\ncredential_spec: { file: a.json }\nvolumes: [{ type: npipe, target: /p }]\n';
    const only = 'is only for Windows containers, which Skep does not run. Remove it.';
    expect(problemsOf(`name: web\nimage: nginx\n${lines}`)).toEqual([
      `web.yaml:3:1: key "isolation" ${only}`,
      `web.yaml:4:1: key "credential_spec" ${only}`,
      `web.yaml:5:19: volumes[0].type: "npipe" ${only}`,
    ]);
  });

  it('gets every problem at its place, in the order of the file', () => {
    const lines = problemsOf(`name: web
image: nginx
enviroment: { A: 1 }
ports:
  - target: 80
    publised: 8080
deploy:
  replcas: 3
  replicas: three
  update_config:
    order: fastest
`);
    expect(lines).toEqual([
      'web.yaml:3:1: unknown key "enviroment". Did you mean "environment"?',
      'web.yaml:6:5: unknown key "publised" in ports[0]. Did you mean "published"?',
      'web.yaml:8:3: unknown key "replcas" in deploy. Did you mean "replicas"?',
      'web.yaml:9:13: deploy.replicas: invalid value "three". Expected a whole number.',
      'web.yaml:11:12: deploy.update_config.order: invalid value "fastest". Expected stop-first or start-first.',
    ]);
  });

  it.each([
    [
      'name: web\nimage: a\ndeploy: { on_node_down: later }\n',
      [
        'web.yaml:3:25: deploy.on_node_down: invalid value "later". ' +
          'Expected replace-at-once, never, or replace-after with a duration, such as "replace-after 5m".',
      ],
    ],
    ['name: web\n', ['web.yaml:1:1: required key "image" is missing. Add it.']],
    ['- name: web\n', ['web.yaml:1:1: document: invalid value (a list). Expected a mapping.']],
    [
      'kind: Network\nname: n\nsubnet: 1',
      [
        'web.yaml:3:1: unknown key "subnet". ' +
          'Expected one of kind, name, driver, internal, attachable, enable_ipv6, driver_opts, labels, ipam.',
      ],
    ],
    [
      'kind: Network\nname: n\ndriver_opts: { mtu: 20 }',
      ['web.yaml:3:21: driver_opts.mtu: invalid value "20". Expected a whole number from 576 to 65535.'],
    ],
    ['', ['web.yaml: no documents found. Define at least one service or other object.']],
    [
      'name: web\nimage: nginx\nname: api\ntt: 1\n',
      [
        'web.yaml:3:1: duplicate key "name". Specify each key only once.',
        expect.stringMatching(/^web\.yaml:4:1: unknown key "tt"\. Did you mean "tty"\?$/),
      ],
    ],
    ['name: [web\nimage: nginx\n', [expect.stringMatching(/^web\.yaml:\d+:\d+: invalid YAML: /)]],
    [
      'name: web\nimage: nginx\nports: ["80:80:80:80"]\n',
      [
        expect.stringMatching(
          /^web\.yaml:3:9: ports\[0\]: invalid value "80:80:80:80". Expected \[\[ADDRESS:\]PUBLISHED:\]TARGET/,
        ),
      ],
    ],
    [
      'name: web\nimage: nginx\nports: [8080:80, 8080:81]\n',
      ['web.yaml:3:18: ports[1]: invalid value "8080/tcp". Expected each published port and protocol only once.'],
    ],
    [
      'name: web\nimage: nginx\nstop_grace_period: 10\n',
      ['web.yaml:3:20: stop_grace_period: invalid value "10". Expected a duration such as 500ms, 10s, 1m30s or 2h.'],
    ],
    [
      'name: web\nimage: nginx\nstop_grace_period: 10 minutes\n',
      [
        'web.yaml:3:20: stop_grace_period: invalid value "10 minutes". ' +
          'Expected a duration such as 500ms, 10s, 1m30s or 2h.',
      ],
    ],
    [
      'name: web\nimage: nginx\ndeploy:\n  resources:\n    limits:\n      memory: 1k\n',
      [
        'web.yaml:6:15: deploy.resources.limits.memory: invalid value "1024". ' +
          'Expected 0, or at least 6291456 bytes (6 MiB).',
      ],
    ],
    [
      'name: web\nimage: nginx\ndeploy:\n  placement:\n    constraints:\n      - disk == ssd\n',
      [
        'web.yaml:6:9: deploy.placement.constraints[0]: invalid value "disk == ssd". ' +
          'Expected one of the keys node.id, node.hostname, node.ip, ' +
          'node.role, node.platform.os, node.platform.arch, node.labels.NAME or engine.labels.NAME at character 1.',
      ],
    ],
    [
      'name: web\nimage: nginx\nenvironment:\n  UNSET:\n',
      [
        'web.yaml:4:3: environment.UNSET: invalid value "UNSET". ' +
          'Expected NAME=VALUE, or the name of a variable that is set in the environment.',
      ],
    ],
    [
      'name: web\nimage: NGINX\n',
      ['web.yaml:2:8: image: invalid value "NGINX". Expected an image reference: [registry/]name[:tag][@digest].'],
    ],
    [
      'name: web\nimage: nginx\ndeploy: { mode: global, replicas: 2 }\n',
      [
        'web.yaml:3:35: deploy.replicas: "2" does not apply to a global service, which runs one task per node. ' +
          'Remove the key.',
      ],
    ],
    [
      'name: web\nimage: a\n---\nname: WEB\nimage: b\n',
      ['web.yaml:4:7: name: "WEB" is already used by the service at web.yaml:1:7. Choose another name.'],
    ],
  ])('%j', (content, lines) => {
    expect(problemsOf(content)).toEqual(lines);
  });
});
