import { SeededRandom } from '@skep/base';
import { Prefixed, Raw, writeYaml, type Written, type WrittenMapping } from './yaml-writer.ts';

/** A Compose project: its files by relative path, and how to read it. */
export interface GeneratedProject {
  readonly files: Readonly<Record<string, string>>;
  readonly composeFiles: readonly string[];
  readonly profiles: readonly string[];
  readonly environment: Readonly<Record<string, string>>;
}

const ENVIRONMENT = { TAG: '1.10', COUNT: '3', EMPTY: '', SWITCH: 'true', WORDS: 'two words', SHADOWED: 'process' };
const SERVICE_NAMES = ['web', 'api', 'x-ray', 'db_1', 'no', 'cache'];
const VARIABLES = ['ALPHA', 'BETA', 'GAMMA', 'DELTA', 'TAG', 'UNSET', 'FROM_FILE'];
const TARGETS = ['/data', '/srv/www', '/etc/app', '/var/log/app'];

const TEXTS = [
  'plain',
  '${TAG}',
  'v$TAG-x',
  '${UNSET:-1.10}',
  '${EMPTY:-default}',
  '${EMPTY-default}',
  '${UNSET-007}',
  '${TAG:+set}',
  '${EMPTY:+set}',
  '${EMPTY+set}',
  '${UNSET:-${TAG:-0}}',
  '${UNSET:-a${UNSET:-b}c}',
  '${TAG:?required}',
  '${FROM_FILE}',
  '${SHADOWED}',
  '${UNSET}',
  '$$HOME',
  '$${TAG}',
  '$$$TAG',
  'a=b=c',
  'a: b # c',
  '${WORDS}',
  '${SWITCH}',
  'größe 日本',
  '',
];
const PLAIN_SCALARS = ['8080', 'true', 'false', 'yes', 'off', '1.5', '-3', 'word', '22:22', "'it''s'", '"a\\tb"'];

const ENV_FILE_VALUES = [
  'plain',
  '"double quoted"',
  "'single $TAG'",
  '"line\\nbreak"',
  '"escaped \\" quote"',
  '"two\nlines"',
  'value # comment',
  'value#fragment',
  '"value" # comment',
  ' padded ',
  '${TAG}',
  '"${UNSET:-fallback}"',
  '"\\$TAG"',
  'a=b',
  'back\\slash',
  '',
];

/** The same seed gives the same project. Every project is valid for Compose and deployable in a cluster. */
export function generateProject(seed: number): GeneratedProject {
  return new Generator(new SeededRandom(seed)).project();
}

class Generator {
  private readonly random: SeededRandom;
  private readonly files: Record<string, string> = { 'token.txt': 'token\n' };
  private nextPort = 8000;

  constructor(random: SeededRandom) {
    this.random = random;
  }

  project(): GeneratedProject {
    const { random } = this;
    const names = this.some(SERVICE_NAMES, 1);
    if (random.chance(0.6)) this.files['.env'] = this.envFile(['FROM_FILE', 'SHADOWED']);
    this.files['common/base.yml'] = writeYaml({ services: { base: this.settings('common/') } });
    const services = Object.fromEntries(names.map((name, index) => [name, this.service(names.slice(0, index))]));
    this.files['compose.yml'] = writeYaml({
      ...(random.chance(0.3) ? { version: '3.8' } : {}),
      ...(random.chance(0.3) ? { include: [this.included()] } : {}),
      'x-shared': new Prefixed('&shared', this.settings('')),
      services,
      networks: { front: null, back: { internal: this.flag(), labels: this.pairs(['tier', 'zone']) } },
      volumes: { data: null, logs: { name: 'shared-logs', external: this.flag() } },
      secrets: { token: { file: './token.txt' }, key: { external: true } },
    });
    const overrides = this.some(['override.yml', 'production.yml']);
    for (const file of overrides) {
      const changed = this.some(names, 1).map((name) => [name, this.override()] as const);
      this.files[file] = writeYaml({ services: Object.fromEntries(changed) });
    }
    const newline = random.pick(['\n', '\n', '\r\n']);
    return {
      files: Object.fromEntries(
        Object.entries(this.files).map(([name, text]) => [name, text.replaceAll('\n', newline)]),
      ),
      composeFiles: ['compose.yml', ...overrides],
      profiles: this.some(['debug', 'tools']),
      environment: ENVIRONMENT,
    };
  }

  private included(): string {
    this.files['extra/compose.yml'] = writeYaml({
      services: { extra: { image: 'extra', ...this.settings('extra/') } },
    });
    if (this.random.chance(0.5)) this.files['extra/.env'] = this.envFile(['FROM_FILE']);
    return 'extra/compose.yml';
  }

  private service(earlier: readonly string[]): WrittenMapping {
    const { random } = this;
    const bases: Written[] = [{ file: 'common/base.yml', service: 'base' }, ...earlier.slice(0, 1)];
    return {
      ...(random.chance(0.3) ? { '<<': new Raw('*shared') } : {}),
      ...(random.chance(0.3) ? { extends: random.pick(bases) } : {}),
      ...(earlier.length > 0 && random.chance(0.3) ? { profiles: this.some(['debug', 'tools'], 1) } : {}),
      image: random.pick(['app', 'app:${TAG}', 'registry.example:5000/team/app:${UNSET:-1.10}']),
      ...this.settings(''),
      ...this.someOf({
        networks: () =>
          random.pick<Written>([['front'], ['front', 'back'], { back: { aliases: ['store'] }, front: null }]),
        secrets: () => [random.pick<Written>(['token', 'key', this.secretReference()])],
        volumes: () => this.some(TARGETS, 1).map((target) => this.volumeMount(target)),
      }),
    };
  }

  private override(): WrittenMapping {
    const tagged = (value: Written): Written => {
      if (this.random.chance(0.15)) return new Prefixed('!reset', new Raw('null'));
      return this.random.chance(0.2) ? new Prefixed('!override', value) : value;
    };
    const settings = Object.entries(this.settings('')).map(([key, value]) => [key, tagged(value)] as const);
    return { hostname: 'changed', ...Object.fromEntries(settings) };
  }

  /** Keys that refer to nothing else in the project. Paths are relative to `directory`. */
  private settings(directory: string): WrittenMapping {
    const { random } = this;
    return this.someOf({
      command: () => this.command(),
      entrypoint: () => this.command(),
      environment: () => this.pairs(VARIABLES, true),
      env_file: () => this.envFileReference(directory),
      labels: () => this.pairs(['com.example.a', 'com.example.b', 'team']),
      ports: () => [this.port(), this.port()],
      volumes: () => this.some(TARGETS, 1).map((target) => this.bindMount(target)),
      user: () => random.pick(['1000', '1000:1000', 'www-data', '${COUNT}']),
      working_dir: () => random.pick(['/app', '/srv/${TAG}']),
      read_only: () => this.flag(),
      tty: () => this.flag(),
      init: () => this.flag(),
      stop_grace_period: () => this.duration(),
      cap_add: () => this.some(['NET_ADMIN', 'SYS_TIME', 'SYS_PTRACE'], 1),
      dns: () => random.pick<Written>(['192.0.2.53', ['192.0.2.1', '192.0.2.2']]),
      sysctls: () => random.pick<Written>([['net.core.somaxconn=1024'], { 'net.ipv4.tcp_syncookies': 0 }]),
      ulimits: () => ({ nofile: random.pick<Written>([4096, { soft: 1024, hard: this.integer(2048) }]) }),
      healthcheck: () => ({
        test: random.pick<Written>(['check --url $$URL', ['CMD', 'check', '${TAG}'], ['CMD-SHELL', 'exit 0']]),
        ...this.someOf({ interval: () => this.duration(), retries: () => this.integer(5) }),
      }),
      deploy: () => ({
        replicas: this.integer(2),
        ...this.someOf({
          labels: () => this.pairs(['traefik.enable', 'owner']),
          resources: () => ({
            limits: {
              cpus: random.pick<Written>(['0.50', 2, 0.25, '${UNSET:-1.5}']),
              memory: random.pick(['64M', '1g', '512mb', '1.5G', '${COUNT}00m']),
            },
          }),
          update_config: () => ({ parallelism: this.integer(2), delay: this.duration() }),
          placement: () => ({ constraints: [random.pick(['node.role == worker', 'node.labels.tag==${TAG}'])] }),
        }),
      }),
    });
  }

  private command(): Written {
    return this.random.pick<Written>([
      'serve --port 80',
      `sh -c 'echo "$$HOME" && sleep 1'`,
      'run "${WORDS}" ${WORDS} a\\ b ""',
      ['serve', '--tag=${TAG}', '${WORDS}', ''],
      '',
      [],
    ]);
  }

  private pairs(keys: readonly string[], allowsBareKeys = false): Written {
    const { random } = this;
    const chosen = this.some(keys, 1);
    const isBare = (): boolean => allowsBareKeys && random.chance(0.2);
    if (random.chance(0.5)) return chosen.map((key) => (isBare() ? key : `${key}=${random.pick(TEXTS)}`));
    const value = (): Written => (random.chance(0.3) ? new Raw(random.pick(PLAIN_SCALARS)) : random.pick(TEXTS));
    return Object.fromEntries(chosen.map((key) => [key, isBare() ? null : value()]));
  }

  private envFileReference(directory: string): Written {
    const name = `settings-${Object.keys(this.files).length}.env`;
    this.files[directory + name] = this.envFile(this.some(VARIABLES, 1));
    return this.random.pick<Written>([name, [`./${name}`], [{ path: name }, { path: 'absent.env', required: false }]]);
  }

  private envFile(keys: readonly string[]): string {
    const { random } = this;
    const line = (key: string): string =>
      `${random.pick(['', '', 'export ', '  ', '# note\n', '\n'])}${key}=${random.pick(ENV_FILE_VALUES)}\n`;
    return keys.map(line).join('');
  }

  private port(): Written {
    this.nextPort += 10;
    const port = this.nextPort;
    return this.random.pick<Written>([
      port,
      `${port}:80`,
      new Raw(`${port}:22`),
      `${port}:53/udp`,
      `${port}-${port + 2}:90-92`,
      `\${UNSET:-${port}}:443`,
      { target: this.integer(80), published: this.random.pick([port, String(port)]) },
      { target: 53, published: port, protocol: 'udp', mode: 'host' },
    ]);
  }

  private bindMount(target: string): Written {
    return this.random.pick<Written>([
      `./site:${target}`,
      `../shared:${target}:ro`,
      `/opt/\${TAG}:${target}:rw`,
      `~/site:${target}`,
      { type: 'bind', source: './site', target, read_only: this.flag() },
      { type: 'tmpfs', target, tmpfs: { size: this.random.pick<Written>([1048576, '16m']) } },
    ]);
  }

  private volumeMount(target: string): Written {
    const long = { type: 'volume', source: 'data', target, volume: { nocopy: this.flag() } };
    return this.random.pick<Written>([`data:${target}`, `logs:${target}:ro`, target, long]);
  }

  private secretReference(): Written {
    const mode = this.random.pick(['0440', '0o400', '256', '"0600"']);
    return { source: 'token', target: 'api-token', uid: '103', mode: new Raw(mode) };
  }

  private flag(): Written {
    return this.random.pick<Written>([true, false, '${SWITCH}', '${UNSET:-false}']);
  }

  private integer(value: number): Written {
    return this.random.pick<Written>([value, `\${UNSET:-${value}}`]);
  }

  private duration(): string {
    return this.random.pick(['10s', '1m30s', '500ms', '1.5s', '${COUNT}s', '1h']);
  }

  private some<T>(items: readonly T[], countMin = 0): T[] {
    const chosen = items.filter(() => this.random.chance(0.4));
    return chosen.length >= countMin ? chosen : [this.random.pick(items)];
  }

  private someOf(makers: Readonly<Record<string, () => Written>>): WrittenMapping {
    return Object.fromEntries(this.some(Object.entries(makers)).map(([key, make]) => [key, make()]));
  }
}
