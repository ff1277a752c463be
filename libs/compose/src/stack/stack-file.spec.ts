import { STACK_LABEL } from '@skep/objects';
import { describe, expect, it } from 'vitest';
import { type ReadStack, readStackFile } from './stack-file.ts';
import { orderByDependencies } from '../service-order.ts';

const FILES: Readonly<Record<string, string>> = {
  '/srv/web.env': 'LEVEL=info\n# a remark\nMODE=file\n',
  '/srv/quoted.env': 'TITLE="Corner shop"\nWORKERS=4 # enough\nBANNER=${TITLE}!\n',
  '/srv/profile.json': '{"defaultAction":"SCMP_ACT_ALLOW"}',
};

function read(content: string): ReadStack {
  return readStackFile([{ name: '/srv/compose.yml', bytes: Buffer.from(content) }], {
    stack: 'shop',
    environment: { TAG: '1.10', COPIES: '3', HOME: '/home/user' },
    readBytes: (path) => {
      const text = FILES[path];
      if (text === undefined) throw Object.assign(new Error(`there is no ${path}`), { code: 'ENOENT' });
      return Buffer.from(text);
    },
  });
}

function mustRead(content: string): Extract<ReadStack, { kind: 'services' }> {
  const stack = read(content);
  if (stack.kind === 'problems') throw new Error(stack.lines.join('\n'));
  return stack;
}

function linesOf(content: string): readonly string[] {
  const stack = read(content);
  return stack.kind === 'problems' ? stack.lines.map((line) => line.replace('/srv/', '')) : [];
}

const SHOP = `
version: "3.8"
x-common: &common
  deploy: { replicas: "\${COPIES}" }
services:
  web:
    <<: *common
    image: shop/web:\${TAG}
    container_name: web
    restart: always
    env_file: ./web.env
    environment: [MODE=own, PRICE=1.50]
    depends_on: { db: { condition: service_started, required: true } }
    networks: [front, back]
    secrets: [password]
    volumes: ["./conf:/etc/web:ro", "data:/data"]
    tmpfs: /run
  db:
    image: postgres:17
    volumes: ["old:/var/lib/postgresql/data"]
networks:
  front: { external: true, name: proxy }
  back: { driver: overlay, attachable: true }
  unused:
volumes:
  data: { driver: nfs, driver_opts: { share: /srv } }
  old: { external: true }
secrets:
  password: { file: ./password.txt }
`;

describe('a Compose file as a stack', () => {
  it('has everything under the name of the stack, and what is external under its own', () => {
    const { services, networks, files, warnings } = mustRead(SHOP);
    const [web, db] = services.map(({ spec }) => spec);
    const labels = { [STACK_LABEL]: 'shop' };
    expect(web).toMatchObject({
      annotations: { name: 'shop_web', labels },
      mode: { kind: 'replicated', replicas: 3 },
      dependsOn: { services: [{ service: 'shop_db', condition: 'started' }] },
      task: {
        networks: [{ target: 'proxy' }, { target: 'shop_back' }],
        container: {
          image: 'shop/web:1.10',
          labels,
          env: ['LEVEL=info', 'MODE=own', 'PRICE=1.50'],
          files: { secrets: [{ source: 'shop_password', target: 'password' }], configs: [] },
          mounts: [
            { type: 'bind', source: '/srv/conf', target: '/etc/web', readOnly: true },
            { source: 'shop_data', volume: { driver: 'nfs', driverOptions: { share: '/srv' }, labels } },
            { type: 'tmpfs', target: '/run' },
          ],
        },
      },
    });
    expect(db).toMatchObject({
      annotations: { name: 'shop_db' },
      task: { networks: [{ target: 'shop_default' }], container: { mounts: [{ source: 'old' }] } },
    });
    expect(networks.map(({ annotations, attachable }) => [annotations.name, attachable])).toEqual([
      ['shop_default', false],
      ['shop_back', true],
    ]);
    expect(files).toMatchObject([
      { kind: 'secret', annotations: { name: 'shop_password', labels }, content: { path: '/srv/password.txt' } },
    ]);
    expect(warnings).toEqual([]);
  });

  it('names each key that has no effect', () => {
    const { warnings } = mustRead(`
name: other
services:
  db: { image: db, volumes: ["data:/data"], env_file: [{ path: web.env, format: raw, required: true }] }
  web: { image: web, depends_on: { db: { condition: service_started, restart: true } } }
networks:
  spare: { attachable: true }
  edge: { external: true, attachable: true }
volumes:
  data: { driver: local, labels: [a=1], x-note: 1 }
`);
    expect(warnings.map((warning) => warning.split(' ')[1])).toEqual([
      'name',
      'networks.spare',
      'networks.edge.attachable',
    ]);
  });

  it('warns of variables that are not set', () => {
    expect(mustRead('services: { web: { image: "web:${NONE}1" } }').warnings).toEqual([
      expect.stringContaining('NONE is not set'),
    ]);
  });

  it('keeps to the networks of the node where a service asks for them', () => {
    const { services, networks } = mustRead('services: { agent: { image: agent, network_mode: host } }');
    expect(services[0]?.spec.task.networks).toEqual([{ target: 'host', aliases: [] }]);
    expect(networks).toEqual([]);
  });

  it('names all that is wrong, with its place', () => {
    const content = `services:
  web:
    imag: nginx
    image: nginx
  api:
    image: api
    networks: [front]
    env_file: none.env
volume: {}
`;
    expect(linesOf(content)).toEqual([
      expect.stringMatching(/^compose\.yml:3:5: unknown key "imag"\. Did you mean "image"/),
      expect.stringMatching(
        /^compose\.yml:7:15: networks: "front" is not defined\. Add it under "networks" at the top/,
      ),
      expect.stringMatching(/^compose\.yml:8:15: cannot read .*none\.env: it does not exist/),
      expect.stringMatching(/^compose\.yml:9:1: unknown key "volume"\. Did you mean "volumes"/),
    ]);
    expect(linesOf('services: { web: { image: "${NONE:?which}" } }')).toEqual([
      expect.stringMatching(/^compose\.yml:1:27: .*NONE.*which/),
    ]);
    expect(linesOf('name: web\nimage: nginx\n')[0]).toMatch(/no services are defined\. Expected a Compose file/);
  });
});

/** Reads a stack with the service `web`, which has these keys besides its image. */
function web(keys: string, rest = '') {
  const stack = mustRead(`services:\n  web: { image: bb, ${keys} }\n${rest}`);
  const spec = stack.services[0]?.spec;
  if (spec === undefined) throw new Error('no service');
  const warned = stack.warnings.map((warning) => warning.split(' ')[1]?.replace('services.web.', ''));
  return { ...stack, spec, task: spec.task, container: spec.task.container, warned };
}

const webProblems = (keys: string, rest = '') => linesOf(`services:\n  web: { image: bb, ${keys} }\n${rest}`);

describe('the type of a value', () => {
  it.each([
    ['256', 0o400, false],
    ['288', 0o440, false],
    ['511', 0o777, false],
    ['0440', 0o440, false],
    ['0o440', 0o440, false],
    ['"440"', 0o440, false],
    ['440', 0o440, true],
    ['644', 0o644, true],
    ['"256"', 0o400, true],
  ])('reads mode %s of a secret', (written, mode, isWarned) => {
    const { container, warned } = web(`secrets: [{ source: a, mode: ${written} }]`, 'secrets: { a: { file: a } }');
    expect(container.files?.secrets[0]?.mode).toBe(mode);
    expect(warned).toEqual(isWarned ? ['secrets[0].mode'] : []);
  });

  it.each(['1023', '01777', '1777'])('reads tmpfs mode %s as 01777', (written) => {
    const { container, config } = web(`volumes: [{ type: tmpfs, target: /a, tmpfs: { mode: ${written} } }]`);
    expect(config).toMatchObject({ services: { web: { volumes: [{ tmpfs: { mode: 1023 } }] } } });
    expect(container.mounts[0]?.tmpfsMode).toBe(0o1777);
  });

  it('stays text where the schema asks for text', () => {
    const { container, task } = web(
      'hostname: "${H:-123}", volumes: ["data:/d"], logging: { options: { a: "${TAG}", b: 1.10 } }, ' +
        'environment: { N: 4 }',
      'volumes: { data: { name: "${YEAR:-2024}", driver_opts: { vers: "${V:-4.0}" }, labels: [backup=daily] } }',
    );
    expect(task.logDriver?.options).toEqual({ a: '1.10', b: '1.10' });
    expect(container).toMatchObject({
      hostname: '123',
      env: ['N=4'],
      mounts: [{ source: '2024', volume: { driverOptions: { vers: '4.0' }, labels: { backup: 'daily' } } }],
    });
  });

  it('is converted from quoted, spaced, empty and YAML 1.1 forms', () => {
    const { spec, container, warned } = web(
      'read_only: yes, tty: "true ", command: , volumes: ["data:/d"], deploy: { replicas: " 2", x-note: any }',
      'volumes: { data: { external: no } }',
    );
    expect(spec.mode).toEqual({ kind: 'replicated', replicas: 2 });
    expect(container).toMatchObject({ readOnly: true, tty: true, args: [], mounts: [{ source: 'shop_data' }] });
    expect(warned).toEqual([]);
  });
});

describe('the keys of a Compose file', () => {
  it('are checked in every section, used or not', () => {
    expect(webProblems('tty: maybe', 'volumes: { a: { extrenal: true } }\nnetworks: { b: { internl: true } }')).toEqual(
      [
        expect.stringMatching(/:2:\d+: tty: invalid value "maybe"/),
        expect.stringMatching(/:3:17: unknown key "extrenal"\. Did you mean "external"/),
        expect.stringMatching(/:4:18: unknown key "internl"\. Did you mean "internal"/),
      ],
    );
  });

  it('are names, not extensions, where the specification has names', () => {
    const { services, container } = web('environment: { x-a: b }, x-note: 1', '  x-ray: { image: bb }');
    expect(services.map(({ spec }) => spec.annotations.name)).toEqual(['shop_web', 'shop_x-ray']);
    expect(container.env).toEqual(['x-a=b']);
  });

  it.each([
    ['volumes_from: [db]', /:2:21: volumes_from is not supported\. Tasks can run on different nodes/],
    ['network_mode: "service:vpn"', /network_mode: "service:vpn" is not supported/],
    ['volumes: ["/a:/a:readonly"]', /volumes\[0\]: invalid value/],
    ['mem_limit: lots', /:2:32: mem_limit: invalid value "lots"/],
    ['ports: ["80-82:80-82", { target: 70000 }]', /ports\[1\]\.target: invalid value "70000"/],
    ['tmpfs: ["/a:big"]', /tmpfs\[0\]: invalid value "big"/],
  ])('refuse %s at its place', (keys, message) => {
    expect(webProblems(keys)).toEqual([expect.stringMatching(message)]);
  });
});

describe('single-host habits', () => {
  it('set limits, replicas and the restart policy, unless deploy does', () => {
    const { spec, task, warned } = web(
      'mem_limit: 256m, mem_reservation: 64m, cpus: 0.5, pids_limit: 50, scale: 2, restart: "on-failure:3"',
    );
    expect(task).toMatchObject({
      resources: { limits: { memoryBytes: 2 ** 28, nanoCpus: 5e8, pids: 50 }, reservations: { memoryBytes: 2 ** 26 } },
      restart: { condition: 'on-failure', maxAttempts: 3 },
    });
    expect(spec.mode).toEqual({ kind: 'replicated', replicas: 2 });
    expect(warned).toEqual([]);
    expect(web('restart: no').task.restart?.condition).toBe('none');
    const both = web('cpus: 1, deploy: { resources: { limits: { cpus: 2 } } }');
    expect([both.task.resources?.limits?.nanoCpus, both.warned]).toEqual([2e9, ['cpus']]);
  });

  it('give mounts their meaning', () => {
    const { container, warned } = web(
      'volumes: ["/a:/a:ro,Z", "/b:/b:cached", "~/c:/c", { type: bind, source: site, target: /d }], ' +
        'tmpfs: ["/e:size=64m,mode=1777"]',
    );
    expect(container.mounts).toMatchObject([
      { source: '/a', readOnly: true },
      { source: '/b' },
      { source: '/home/user/c' },
      { source: '/srv/site' },
      { type: 'tmpfs', tmpfsSizeBytes: 2 ** 26, tmpfsMode: 0o1777 },
    ]);
    expect(warned).toEqual(['volumes[0]']);
  });

  it('give an overlay for a bridge network, without fixed addresses', () => {
    const { networks, warned } = web(
      'networks: { back: { ipv4_address: 10.9.0.10 } }',
      'networks: { back: { driver: bridge, labels: [tier=back], ipam: { config: [{ subnet: 10.9.0.0/24 }] } } }',
    );
    expect(networks).toMatchObject([{ annotations: { labels: { tier: 'back' } }, subnet: '10.9.0.0/24' }]);
    expect(warned).toEqual(['networks.back.ipv4_address']);
  });

  it('turn links into aliases, and rename what has dots', () => {
    const { services, networks } = web(
      'links: ["db.main:database"], networks: [a.b]',
      '  db.main: { image: db, networks: [a.b, default] }\nnetworks: { a.b: }',
    );
    expect(services[1]?.spec.annotations.name).toBe('shop_db-main');
    expect(services[1]?.spec.task.networks).toEqual([
      { target: 'shop_a-b', aliases: ['database', 'db.main'] },
      { target: 'shop_default', aliases: ['db.main'] },
    ]);
    expect(networks.map(({ annotations }) => annotations.name)).toEqual(['shop_default', 'shop_a-b']);
    expect(webProblems('', '  a.b: { image: b }\n  a-b: { image: b }')).toEqual([
      expect.stringContaining('shop_a-b, is already used by "a.b"'),
    ]);
  });

  it.each([
    ['network_mode: host, ports: ["80:80"]', 'ports[0]'],
    ['network_mode: bridge, ports: ["80:80"]', 'ports[0]'],
    ['ports: ["8000-8010:80"]', 'ports[0]'],
    ['deploy: { placement: { preferences: [{ spread: node.id }] } }', 'deploy.placement.preferences[0]'],
    ['deploy: { mode: global, replicas: 1 }', 'deploy.replicas'],
    ['depends_on: [absent]', 'depends_on.absent'],
    ['environment: ["A = 1"]', 'environment[0]'],
    ['healthcheck: { test: [curl, localhost] }', 'healthcheck.test'],
  ])('deploy %s with a warning', (keys, path) => {
    expect(web(keys).warned).toEqual([path]);
  });

  it("clear the image's entrypoint with an empty one", () => {
    expect(web('entrypoint: []').container.command).toEqual(['']);
  });

  it('read files of variables as Compose does, and leave out variables that are not set', () => {
    const env = (keys: string) => web(keys).container.env;
    expect(env('env_file: quoted.env')).toEqual(['TITLE=Corner shop', 'WORKERS=4', 'BANNER=Corner shop!']);
    expect(env('env_file: [{ path: quoted.env, format: raw }]')[0]).toBe('TITLE="Corner shop"');
    expect(env('env_file: [{ path: absent.env, required: false }], environment: [UNSET, TAG]')).toEqual(['TAG=1.10']);
  });

  it('read a seccomp profile beside the file', () => {
    const { security } = web('security_opt: ["seccomp:profile.json"]').container;
    expect(security?.seccomp).toEqual({ mode: 'custom', profile: FILES['/srv/profile.json'] });
  });
});

describe('a service with build', () => {
  it('needs no image', () => {
    const { builds, services } = mustRead('services: { Web: { build: { context: app, args: [TAG, UNSET, A=1] } } }');
    expect(services[0]?.spec.task.container.image).toBe('shop-web');
    expect(builds).toMatchObject([{ service: 'shop_Web', image: 'shop-web', context: '/srv/app' }]);
    expect(builds[0]?.args).toEqual({ TAG: '1.10', A: '1' });
    expect(linesOf('services: { web: { tty: true } }')).toEqual([expect.stringContaining('Set image or build')]);
  });
});

describe('the normalised model', () => {
  it('has long forms', () => {
    expect(web('ports: ["8080:80"], command: "echo $$A", volumes: ["./a:/a:ro"]').config).toEqual({
      name: 'shop',
      services: {
        web: {
          image: 'bb',
          command: ['echo', '$$A'],
          networks: { default: null },
          ports: [{ mode: 'ingress', target: 80, published: '8080', protocol: 'tcp' }],
          volumes: [{ type: 'bind', source: '/srv/a', target: '/a', read_only: true }],
        },
      },
      networks: { default: { name: 'shop_default' } },
    });
  });

  it('gives the same stack when it is read again', () => {
    const first = mustRead(
      SHOP.replace('tmpfs: /run', 'tmpfs: /run\n    build: .\n    mem_limit: 1g\n    command: echo $$HOME').replace(
        'secrets: [password]',
        'secrets: [{ source: password, mode: 256 }]\n    ports: ["80-81:80-81/udp", 90]',
      ),
    );
    const second = mustRead(JSON.stringify(first.config));
    expect(second.services.map(({ spec }) => spec)).toEqual(first.services.map(({ spec }) => spec));
    const { networks, files, builds, config } = first;
    expect(second).toMatchObject({ networks, files, builds, config });
  });
});

describe('a file that Compose runs too', () => {
  const file = (keys, other = '') => `services:\n  a: { image: app, ${keys} }\n  b: { image: app, ${other} }`;
  const specOf = (...keys) => mustRead(file(...keys)).services[0].spec;
  const AWAITS = 'depends_on: { a: { condition: service_completed_successfully } }';

  it.each([
    ['', 'none'],
    ['restart: on-failure', 'on-failure'],
    ['deploy: { restart_policy: { max_attempts: 2 } }', 'on-failure'],
    ['deploy: { mode: replicated-job }', undefined],
  ])('gives an awaited service with "%s" the restart condition %s', (keys, condition) => {
    expect(specOf(keys, AWAITS).task.restart?.condition).toBe(condition);
  });

  it('makes a job of x-schedule alone', () => {
    expect(specOf('x-schedule: "0 3 * * *"')).toMatchObject({
      mode: { kind: 'replicated-job' },
      schedule: { cron: '0 3 * * *' },
      task: { restart: { condition: 'none' } },
    });
  });

  it.each([
    'x-api-socket: true',
    'x-api_socket: true',
    'deploy: { x-on-node-down: never, placement: { x-priority: 5 }, update_config: { x-canary: 1 } }',
    'ports: [{ target: 80, published: 80, x-proxy-protocol: v2 }]',
    'volumes: [{ type: tmpfs, target: /t, tmpfs: { x-options: [exec] } }]',
  ])('reads %s as the plain key', (keys) => {
    expect(specOf(keys)).toEqual(specOf(keys.replace(/x-([\w-]+)/g, (_, key) => key.replaceAll('-', '_'))));
  });

  it.each([
    ['x-schedule: nightly', /^compose.yml:2:\d+: x-schedule.*"nightly"/],
    [
      'pre_start: [{ command: a, per_replica: true }]',
      /^compose.yml:2:\d+: per_replica: true is not supported. Remove/,
    ],
    ['pre_start: [{ user: root }]', /pre_start\[0]: it would start the service itself/],
  ])('refuses %s', (keys, line) => {
    expect(linesOf(file(keys))).toEqual([expect.stringMatching(line)]);
  });

  it.each([
    ['restart: always', 'waits for it to complete'],
    ['container_name: b', 'already names the service "b"'],
    ['pid: "service:b"', 'pid is ignored'],
    ['x-shedule: "0 3 * * *"', 'Did you mean "x-schedule"?'],
    ['x-autoscale: { max: 2 }', `It belongs in a service's "deploy"`],
    ['x-schedule: "0 3 * * *", scale: 0', 'the schedule runs nothing'],
    ['volumes: [/cache], pre_start: [{ command: a }]', 'what it writes to /cache'],
  ])('warns of %s', (keys, text) => {
    expect(mustRead(file(keys, AWAITS)).warnings).toEqual([expect.stringContaining(text)]);
  });

  it('puts the service that pins a volume before the replicas that share it', () => {
    const { services } = mustRead(`${file('scale: 2, volumes: [up:/up]', 'volumes: [up:/up]')}\nvolumes: { up: {} }`);
    expect(orderByDependencies(services).ordered.map(({ spec }) => spec.annotations.name)).toEqual([
      'shop_b',
      'shop_a',
    ]);
  });

  it('has no warning for what behaves the same', () => {
    const keys = 'expose: [80], attach: false, develop: { watch: [] }, ipc: shareable, container_name: a';
    expect(mustRead(`${file(keys)}\nnetworks: { default: { driver: bridge } }`).warnings).toEqual([]);
  });
});

it.each([
  ['always', undefined, 0],
  ['missing', true, 0],
  ['if_not_present', true, 0],
  ['never', true, 1],
  ['build', undefined, 1],
  ['every_12h', undefined, 1],
])('pull_policy: %s keeps the digest (%s), with %i warnings', (policy, keepsDigest, warningCount) => {
  const { services, warnings } = mustRead(`services: { db: { image: db, pull_policy: ${policy} } }`);
  expect([services[0].keepsDigest, warnings.length]).toEqual([keepsDigest, warningCount]);
});

it.each([
  ['image: postgres:latest', true],
  ['image: postgres:latest, pull_policy: always', undefined],
  ['image: postgres:latest, command: pg_dump', undefined],
  ['image: acme/app:latest', undefined],
])('by default, only a database keeps its digest: %s', (keys, keepsDigest) => {
  expect(mustRead(`services: { db: { ${keys} } }`).services[0].keepsDigest).toBe(keepsDigest);
});
