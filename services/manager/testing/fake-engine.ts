/* oxlint-disable typescript/no-explicit-any -- It keeps whatever JSON a test gives it. */
import { createHash } from 'node:crypto';
import { createServer, type IncomingMessage, type ServerResponse } from 'node:http';
import { type Duplex, duplexPair } from 'node:stream';
import { text } from 'node:stream/consumers';
import { NETWORK_ID_LABEL } from '@skep/docker-api';

type Answer = readonly [status: number, body?: unknown];
/** `work` does what the engine would have done. Without an answer, the handler has used `response` itself. */
type Interception = (work: () => Answer, response: ServerResponse) => Promise<Answer | void> | Answer | void;

/** A Docker Engine in memory, with the endpoints that containers, volumes and image names need. */
export class FakeEngine {
  readonly containers = new Map<string, any>();
  /** By name. `sizeBytes` stands for the data. */
  readonly volumes = new Map<string, any>();
  /** Image IDs by name. */
  readonly tags = new Map<string, string>();
  /** The IDs of the cluster's networks, by name. */
  readonly networks = new Map<string, string>();
  readonly server = createServer((request, response) => void this.serve(request, response).catch(() => undefined));
  isDown = false;
  private readonly name: string;
  private readonly interceptions: { readonly pattern: RegExp; readonly handle: Interception }[] = [];
  private createdCount = 0;

  constructor(name: string) {
    this.name = name;
  }

  async dial(): Promise<Duplex> {
    if (this.isDown) throw new Error('no tunnel');
    const [near, far] = duplexPair();
    near.once('close', () => far.destroy());
    far.once('close', () => near.destroy());
    this.server.emit('connection', far);
    const same = () => near;
    return Object.assign(near, { setKeepAlive: same, setTimeout: same, ref: same, unref: same });
  }

  /** Takes the next request whose "METHOD /path" matches. */
  intercept(pattern: RegExp, handle: Interception): void {
    this.interceptions.push({ pattern, handle });
  }

  fail(pattern: RegExp, status = 500): void {
    this.intercept(pattern, () => [status, { message: 'the engine failed' }]);
  }

  /** Stops the next such request before or after its work, until `release` is called. */
  hold(pattern: RegExp, when: 'before' | 'after' = 'before') {
    const [reached, released] = [Promise.withResolvers<void>(), Promise.withResolvers<void>()];
    this.intercept(pattern, async (work) => {
      const answer = when === 'after' ? work() : undefined;
      reached.resolve();
      await released.promise;
      return answer ?? work();
    });
    return { reached: reached.promise, release: released.resolve };
  }

  get containerNames(): string[] {
    return [...this.containers.values()].map(({ Name }) => Name.slice(1));
  }

  private async serve(request: IncomingMessage, response: ServerResponse): Promise<void> {
    const url = new URL((request.url ?? '').replace(/^\/v1\.\d+/, ''), 'http://engine');
    const route = `${request.method} ${decodeURIComponent(url.pathname)}`;
    const body = await text(request);
    const work = () => this.answer(route, url.searchParams, body.startsWith('{') ? JSON.parse(body) : {});
    const at = this.interceptions.findIndex(({ pattern }) => pattern.test(route));
    const answer = this.isDown
      ? void response.destroy()
      : await (at < 0 ? work() : this.interceptions.splice(at, 1)[0]?.handle(work, response));
    if (answer !== undefined) response.writeHead(answer[0]).end(JSON.stringify(answer[1]));
  }

  private answer(route: string, query: URLSearchParams, body: any): Answer {
    if (/^\w+ \/(_ping|version)$/.test(route)) return [200, { ApiVersion: '1.47', MinAPIVersion: '1.24' }];
    if (route === 'GET /system/df') {
      const usage = ({ Name, sizeBytes = 0 }: any) => ({ Size: sizeBytes, RefCount: this.usersOf(Name).length });
      return [200, { Volumes: [...this.volumes.values()].map((one) => ({ ...one, UsageData: usage(one) })) }];
    }
    const ofImage = /^(\w+) \/(images)\/(.+?)(?:\/(json|tag|get|push|history))?$/.exec(route);
    const [, method, kind, name = '', action = ''] = ofImage ?? /^(\w+) \/(\w+)\/?([^/]*)\/?(.*)$/.exec(route) ?? [];
    const found =
      kind === 'containers'
        ? this.aboutContainers(`${method} ${action}`, name, query, body)
        : kind === 'volumes'
          ? this.aboutVolumes(method, name, query, body)
          : kind === 'images'
            ? this.aboutImages(`${method} ${action}`, name, query)
            : kind === 'networks' && this.networks.has(name)
              ? ([200, { Labels: { [NETWORK_ID_LABEL]: this.networks.get(name) } }] as const)
              : undefined;
    return found ?? [404, { message: `not found: ${route}` }];
  }

  private aboutContainers(action: string, name: string, query: URLSearchParams, body: any): Answer | undefined {
    if (name === 'json') {
      const filters = JSON.parse(query.get('filters') ?? '{}');
      const all = filters.volume ? this.usersOf(filters.volume[0]) : [...this.containers.values()];
      const summaries = all
        .filter(({ Name }) => new RegExp(filters.name?.[0] ?? '').test(Name))
        .map(({ Id, Name, State, Config, Image, order }) => {
          return { Id, Names: [Name], State: State.Status, Labels: Config.Labels, ImageID: Image, Created: order };
        });
      return [200, summaries.reverse().slice(0, Number(query.get('limit') ?? Infinity))];
    }
    if (name === 'create') {
      const order = (this.createdCount += 1);
      const Id = createHash('sha256').update(`${this.name} ${order}`).digest('hex');
      const Name = `/${query.get('name') || `generated${order}`}`;
      const { HostConfig = {}, Labels = {}, Env = [] } = body;
      const facts = { Image: this.tags.get(body.Image), State: { Status: 'created' }, NetworkSettings: {}, order };
      this.containers.set(Id, { Id, Name, Config: { Labels, Env }, HostConfig, ...facts });
      return [201, { Id, Warnings: [] }];
    }
    const container = [...this.containers.values()].find(({ Id, Name }) => Id === name || Name === `/${name}`);
    if (container === undefined || action === 'GET json') return container && [200, container];
    if (action === 'POST exec') return [201, { Id: 'e'.repeat(64) }];
    if (action === 'POST start') container.State = { Status: 'running', Running: true };
    if (action === 'POST stop') container.State = { Status: 'exited' };
    if (action === 'POST rename') container.Name = `/${query.get('name')}`;
    if (action === 'DELETE ') this.containers.delete(container.Id);
    return [204];
  }

  private aboutVolumes(
    method: string | undefined,
    name: string,
    query: URLSearchParams,
    body: any,
  ): Answer | undefined {
    if (name === '') {
      const isListed = ({ Name }: any) => !query.get('filters')?.includes('true') || this.usersOf(Name).length === 0;
      return [200, { Volumes: [...this.volumes.values()].filter(isListed) }];
    }
    if (method === 'POST') {
      const { Name, Labels = {}, DriverOpts: Options = {} } = body;
      if (!this.volumes.has(Name)) this.volumes.set(Name, { Name, Driver: 'local', Labels, Options });
      return [201, this.volumes.get(Name)];
    }
    if (!this.volumes.has(name)) return undefined;
    if (method === 'GET') return [200, this.volumes.get(name)];
    if (this.usersOf(name).length > 0) return [409, { message: 'volume is in use' }];
    this.volumes.delete(name);
    return [204];
  }

  private aboutImages(action: string, name: string, query: URLSearchParams): Answer | undefined {
    const imageOf = (Id: string) => {
      const RepoTags = [...this.tags].flatMap(([tag, id]) => (id === Id ? [tag] : []));
      return { Id, ParentId: '', Created: 1, Size: 100, RepoTags, RepoDigests: [] };
    };
    const ids = [...new Set(this.tags.values())];
    if (name === 'json') return [200, ids.map(imageOf)];
    const id = this.tags.get(name) ?? ids.find((one) => one === name);
    if (id === undefined || action === 'GET json') return id === undefined ? undefined : [200, imageOf(id)];
    if (action === 'POST tag') this.tags.set(`${query.get('repo')}:${query.get('tag')}`, id);
    if (action !== 'DELETE ') return [201];
    for (const tag of name === id ? imageOf(id).RepoTags : [name]) this.tags.delete(tag);
    return [200, imageOf(id).RepoTags.length === 0 ? [{ Deleted: id }] : []];
  }

  private usersOf(volume: string): any[] {
    const mounts = ({ HostConfig }: any) => HostConfig.Binds?.some((bind: string) => bind.startsWith(`${volume}:`));
    return [...this.containers.values()].filter(mounts);
  }
}
