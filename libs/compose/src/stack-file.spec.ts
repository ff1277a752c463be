import { STACK_LABEL } from '@skep/objects';
import { describe, expect, it } from 'vitest';
import { type ReadStack, readStackFile } from './stack-file.ts';

const FILES: Readonly<Record<string, string>> = { '/srv/web.env': 'LEVEL=info\n# a remark\nMODE=file\n' };

function read(content: string): ReadStack {
  return readStackFile([{ name: '/srv/compose.yml', bytes: Buffer.from(content) }], {
    stack: 'shop',
    environment: { TAG: '1.10', COPIES: '3' },
    readBytes: (path) => {
      const text = FILES[path];
      if (text === undefined) throw new Error(`there is no ${path}`);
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
      { kind: 'secret', annotations: { name: 'shop_password', labels }, content: { path: './password.txt' } },
    ]);
    expect(warnings).toEqual(['service web: ignoring keys that do not apply in a cluster: container_name, restart']);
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
  data: { driver: local, drivr_opts: {}, labels: [a=1], x-note: 1 }
`);
    expect(warnings.map((warning) => warning.split(' ', 1)[0])).toEqual([
      'name',
      'services.db.env_file.format',
      'services.web.depends_on.db.restart',
      'networks.edge.attachable',
      'networks.spare',
      'volumes.data.drivr_opts',
      'volumes.data.labels',
    ]);
  });

  it('warns of variables that are not set', () => {
    expect(mustRead('services: { web: { image: "web:${NONE}1" } }').warnings).toEqual([
      'variable NONE is not set, so an empty string is used.',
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
include: [other.yml]
`;
    expect(linesOf(content)).toEqual([
      expect.stringMatching(/^compose\.yml:3:5: unknown key "imag"\. Did you mean "image"/),
      expect.stringMatching(
        /^compose\.yml:7:15: networks: "front" is not defined\. Add it under "networks" at the top/,
      ),
      expect.stringMatching(/^compose\.yml:8:15: env_file: cannot read "none\.env": there is no/),
      expect.stringMatching(/^compose\.yml:9:1: unknown key "include"\. Expected one of version, name, services/),
    ]);
    expect(linesOf('services: { web: { image: "${NONE:?which}" } }')).toEqual([
      'compose.yml:1:27: invalid value "${NONE:?which}". Expected NONE to be set in the environment (which).',
    ]);
    expect(linesOf('name: web\nimage: nginx\n')[0]).toMatch(/no services are defined\. Expected a Compose file/);
  });
});
