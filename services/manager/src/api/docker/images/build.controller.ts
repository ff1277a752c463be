import type { OutgoingHttpHeaders } from 'node:http2';
import { type Duplex, Readable } from 'node:stream';
import { Controller, Get, Post } from '@nestjs/common';
import { checkJsonLimits, DockerError } from '@skep/docker-api';
import { listedImageName } from '@skep/objects';
import { askLiveEngines } from '../../engine-operations/ask-engines.ts';
import { BuildNode } from '../../engine-operations/images/build-node.ts';
import { ensureImage } from '../../engine-operations/images/image-locator.ts';
import { claimNames, recordNames, refuseForeignImage } from '../../engine-operations/images/image-names.ts';
import { inspectImage } from '../../../engines/pool/engine-images.ts';
import type { NodeEngine } from '../../../engines/pool/node-engine.ts';
import { Call, DockerCall } from '../docker-call.ts';
import { forward, proxy, rawHead, relay } from '../proxy.ts';
import type { AdmittedBuildCall } from '../targets.ts';
import { baseImagesOf } from './base-images.ts';
import {
  type BuildRequest,
  CONTROL_PRUNE,
  CONTROL_SOLVE,
  decodeFrontendOptions,
  decodeResultDigests,
  DIFF_COPY,
  GATEWAY_SOLVE,
  readDockerfiles,
  transferFailure,
} from './buildkit.ts';
import { scanContext } from './context-scan.ts';
import { type CallHooks, callOnce, relayGrpc } from './grpc-relay.ts';
import { relayProgress } from './progress-relay.ts';

/** What decides which base images a build needs. */
interface BuildInputs {
  readonly buildArgs: ReadonlyMap<string, string>;
  /** Names that --build-context gives another source. */
  readonly contexts: ReadonlyMap<string, string>;
  /** --pull: the engine asks the registry, whatever it has. */
  readonly pulls: boolean;
}

/** A BuildKit build. Its calls and its session arrive in any order, but all before the Dockerfile is read. */
interface OpenBuild {
  sessionId?: string;
  inputs?: BuildInputs;
}

/**
 * Both builders. Before a build starts, its engine gets the base images that other nodes have. Before the client sees
 * its end, the result's names hold for the cluster.
 */
@Controller()
export class BuildController {
  private readonly builds = new Map<string, OpenBuild>();
  private readonly builder = new BuildNode();

  /** The classic builder, and BuildKit as clients without buildx use it. */
  @Post('build')
  async build(@Call() call: DockerCall): Promise<void> {
    const { query } = call;
    const engine = await this.builder.engineFor(call);
    await call.cluster.images.prepareForBuild(engine, call.signal);
    const inputs = { buildArgs: buildArgsOf(query.get('buildargs')), contexts: new Map(), pulls: call.flag('pull') };
    const sessionId = query.get('session');
    if (sessionId) Object.assign(this.openBuild(query.get('buildid') ?? sessionId, call), { sessionId, inputs });
    let bases: readonly string[] = [];
    let refusal: unknown;
    const context = scanContext(call.request, query.get('dockerfile') || 'Dockerfile', async (dockerfile) => {
      bases = baseImagesOf(dockerfile, inputs.buildArgs);
      await this.provide(engine, bases, inputs, call);
    });
    const body = Readable.from(context, { objectMode: false }).once('error', (error) => (refusal = error));
    const response = await forward(call, engine, { body }).catch((error: unknown) => {
      throw refusal ?? error;
    });
    let imageId: string | undefined;
    await relayProgress(call, engine, response, {
      onMessage: ({ aux, stream = '' }) => {
        // A quiet build reports nothing but a line with the ID.
        imageId = (call.flag('q') ? /^sha256:[0-9a-f]{64}/.exec(stream)?.[0] : undefined) ?? aux?.ID ?? imageId;
      },
      onSuccess: async () => {
        // With `outputs`, BuildKit writes files and makes no image.
        if (imageId === undefined && query.get('version') === '2') return;
        if (inputs.pulls && query.get('version') !== '2') {
          await recordNames(call, engine, { names: tagsIn(bases), inRegistry: true });
        }
        await recordNames(call, engine, { names: tagsIn(query.getAll('t')), imageId });
      },
    });
  }

  /** Docker has no such route. swarmctl asks it whether the node with an image's build cache still builds. */
  @Get('build/node')
  async node(@Call() call: DockerCall): Promise<void> {
    call.reply(200, { Id: (await this.builder.engineFor(call)).nodeId });
  }

  @Post('build/cancel')
  async cancel(@Call() call: DockerCall): Promise<void> {
    await proxy(call, await this.builder.engineFor(call));
  }

  @Post('build/prune')
  async prune(@Call() call: DockerCall): Promise<void> {
    const { apiMinor } = call;
    const query = new URLSearchParams(call.query);
    // Engines below API 1.48 know only the older name, and would keep nothing.
    const reserved = query.get('reserved-space');
    if (reserved !== null) query.set('keep-storage', reserved);
    const { answers } = await askLiveEngines(call, (engine, signal) =>
      engine.json<{ CachesDeleted: string[] | null; SpaceReclaimed: number }>({
        method: 'POST',
        path: '/build/prune',
        query,
        apiMinor,
        signal,
      }),
    );
    call.reply(200, {
      CachesDeleted: answers.flatMap(({ value }) => value.CachesDeleted ?? []),
      SpaceReclaimed: answers.reduce((sum, { value }) => sum + value.SpaceReclaimed, 0),
    });
  }

  /** buildx calls BuildKit. */
  @Post('grpc')
  async control(@Call() call: DockerCall): Promise<void> {
    const engine = await this.builder.engineFor(call);
    await call.cluster.images.prepareForBuild(engine, call.signal);
    const ends = await upgrade(call, engine);
    if (ends !== undefined) await relayGrpc(ends.client, ends.engine, (head) => this.controlHooks(head, engine, call));
  }

  /** BuildKit calls the client, for files, secrets and credentials. */
  @Post('session')
  async session(@Call() call: DockerCall): Promise<void> {
    const id = String(call.headers['x-docker-expose-session-uuid']);
    const engine = await this.builder.engineFor(call);
    const ends = await upgrade(call, engine);
    if (ends === undefined) return;
    await relayGrpc(ends.engine, ends.client, (headers) => {
      if (headers[':path'] !== DIFF_COPY || headers['dir-name'] !== 'dockerfile') return {};
      return {
        refusalOf: transferFailure,
        before: async (client) => {
          // With "docker buildx bake", several builds may share a session.
          const known = [...this.builds.values()].filter(({ sessionId }) => sessionId === id);
          for (const dockerfile of await readDockerfiles(client, headers)) {
            for (const { inputs = inputsOf({}) } of known.length > 0 ? known : [{ inputs: undefined }]) {
              await this.provide(engine, baseImagesOf(dockerfile, inputs.buildArgs), inputs, call);
            }
          }
        },
      };
    });
  }

  /** It is forgotten when the call ends. */
  private openBuild(ref: string, { signal }: DockerCall): OpenBuild {
    const build = this.builds.get(ref) ?? {};
    if (signal.aborted) return build;
    this.builds.set(ref, build);
    signal.addEventListener('abort', () => this.builds.delete(ref));
    return build;
  }

  private controlHooks(headers: OutgoingHttpHeaders, engine: NodeEngine, call: DockerCall): CallHooks {
    const admitted = call.target('buildGate')(headers);
    if (headers[':path'] === GATEWAY_SOLVE) {
      return {
        onRequest: (message) => {
          const options = decodeFrontendOptions(message);
          const build = this.openBuild(String(headers['buildkit-controlapi-buildid']), call);
          if (Object.keys(options).length > 0) build.inputs = inputsOf(options);
        },
      };
    }
    if (headers[':path'] === CONTROL_PRUNE) return this.pruneHooks(headers, engine, call, admitted);
    if (headers[':path'] !== CONTROL_SOLVE) return {};
    return this.solveHooks(engine, call, admitted);
  }

  private solveHooks(engine: NodeEngine, call: DockerCall, admitted: AdmittedBuildCall): CallHooks {
    let build: BuildRequest | undefined;
    let hasSucceeded = false;
    return {
      onClose: () => admitted.end(hasSucceeded),
      onRequest: (message) => {
        build = admitted.readBuild(message);
        const open = this.openBuild(build.ref, call);
        open.sessionId = build.session;
        open.inputs ??= inputsOf(build.options);
        return claimNames(call, build.exportedNames);
      },
      onResponse: async (response) => {
        const found = decodeResultDigests(response.subarray(5)).map((digest) =>
          inspectImage(engine, digest, call.signal),
        );
        const imageId = (await Promise.all(found)).find((image) => image !== undefined)?.Id;
        for (const { name, isPushed } of imageId === undefined ? [] : (build?.names ?? [])) {
          await recordNames(call, engine, { names: tagsIn([name]), imageId, inRegistry: isPushed });
        }
        hasSucceeded = true;
        return response;
      },
    };
  }

  /** With buildx installed, `docker builder prune` asks BuildKit itself. The other nodes get the same request. */
  private pruneHooks(
    headers: OutgoingHttpHeaders,
    builder: NodeEngine,
    call: DockerCall,
    admitted: AdmittedBuildCall,
  ): CallHooks {
    let request: Buffer = Buffer.alloc(0);
    const prune = async (engine: NodeEngine, signal: AbortSignal): Promise<Buffer> => {
      if (engine === builder) return Buffer.alloc(0);
      const asUpgrade = { connection: 'Upgrade', upgrade: 'h2c' };
      const { message, upgraded } = await engine.send({ method: 'POST', path: '/grpc', headers: asUpgrade, signal });
      if (upgraded === undefined) throw new DockerError(500, `status ${message.resume().statusCode} from /grpc`);
      return callOnce(upgraded, headers, request, signal).catch((cause: Error) => {
        throw new DockerError(500, cause.message, { cause });
      });
    };
    let hasSucceeded = false;
    return {
      onClose: () => admitted.end(hasSucceeded),
      onRequest: (message) => void (request = message),
      onResponse: async (responses) => {
        const { answers } = await askLiveEngines(call, prune);
        hasSucceeded = true;
        return Buffer.concat([responses, ...answers.map(({ value }) => value)]);
      },
    };
  }

  /** What no node has, the engine pulls itself. */
  private async provide(
    engine: NodeEngine,
    bases: readonly string[],
    inputs: BuildInputs,
    call: DockerCall,
  ): Promise<void> {
    if (inputs.pulls) return;
    for (const base of bases) {
      const source = inputs.contexts.get(base.replace(/:latest$/, '')) ?? `docker-image://${base}`;
      const [, reference] = source.split('docker-image://');
      if (reference === undefined) continue;
      await refuseForeignImage(call, reference);
      await ensureImage(call, engine, reference);
    }
  }
}

/** Both connections after the engine's 101. Any other response is relayed, and gives undefined. */
async function upgrade(call: DockerCall, engine: NodeEngine): Promise<{ client: Duplex; engine: Duplex } | undefined> {
  // The session's methods are one header each, and Node would join them.
  const lists = Object.entries(call.request.headersDistinct).filter(([name]) => name.startsWith('x-docker-expose-'));
  const response = await forward(call, engine, { headers: Object.fromEntries(lists) });
  if (response.upgraded === undefined || call.upgrade === undefined) return void (await relay(call, response));
  call.upgrade.socket.write(rawHead(response.message));
  return { client: call.upgrade.socket, engine: response.upgraded };
}

function inputsOf(options: Readonly<Record<string, string>>): BuildInputs {
  const withPrefix = (prefix: string): ReadonlyMap<string, string> =>
    new Map(
      Object.entries(options).flatMap(([key, value]) =>
        key.startsWith(prefix) ? [[key.slice(prefix.length), value]] : [],
      ),
    );
  const pulls = options['image-resolve-mode'] === 'pull';
  return { buildArgs: withPrefix('build-arg:'), contexts: withPrefix('context:'), pulls };
}

function buildArgsOf(parameter: string | null): ReadonlyMap<string, string> {
  checkJsonLimits(parameter ?? '', 'The "buildargs" parameter');
  try {
    const entries = Object.entries((JSON.parse(parameter || '{}') as object | null) ?? {});
    return new Map(entries.filter((entry): entry is [string, string] => typeof entry[1] === 'string'));
  } catch (cause) {
    throw new DockerError(400, 'error reading build args: the "buildargs" parameter is not JSON', { cause });
  }
}

/** Without ids and digests. */
function tagsIn(references: readonly string[]): readonly string[] {
  return references.filter((reference) => listedImageName(reference)?.includes('@') === false);
}
