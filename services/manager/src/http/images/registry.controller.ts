import { Controller, Get, Param, Post } from '@nestjs/common';
import { imageNameDenial, protectedImageNames } from '@skep/access';
import { DockerError, pulledReference, repositoryOf, targetName } from '@skep/docker-api';
import { listedImageName } from '@skep/objects';
import { completeOperation, imagePath } from '../../pool/engine-images.ts';
import type { NodeEngine } from '../../pool/node-engine.ts';
import { isOwnName } from '../../pool/image-supply.ts';
import { deny } from '../access/denial.ts';
import { Backend } from '../backend.ts';
import { Call, DockerCall } from '../docker-call.ts';
import { forward, proxy } from '../proxy.ts';
import { askPatiently } from './ask-patiently.ts';
import { ImageDistributor } from './image-distributor.ts';
import { ImageLocator } from './image-locator.ts';
import { NameRecorder } from './name-recorder.ts';
import { relayProgress } from './progress-relay.ts';

/** Requests that reach a registry. An engine makes them, so that its mirrors, proxies and certificates apply. */
@Controller()
export class RegistryController {
  constructor(
    private readonly backend: Backend,
    private readonly images: ImageLocator,
    private readonly distributor: ImageDistributor,
    private readonly recorder: NameRecorder,
  ) {}

  @Post('auth')
  login(@Call() call: DockerCall): Promise<void> {
    return proxy(call, this.backend.pool.anyEngine());
  }

  @Get('images/search')
  search(@Call() call: DockerCall): Promise<void> {
    return proxy(call, this.backend.pool.anyEngine());
  }

  @Post('images/create')
  create(@Call() call: DockerCall): Promise<void> {
    return call.query.get('fromImage') ? this.pull(call) : this.import(call);
  }

  @Post('images/:reference/push')
  async push(@Call() call: DockerCall, @Param('reference') reference: string): Promise<void> {
    const tag = call.query.get('tag');
    const scan = await this.images.scan(call);
    const listed = listedImageName(reference) ?? reference;
    const asked = tag ? [`${repositoryOf(listed)}:${tag}`] : (scan.inventory.tagsOfRepository(reference) ?? [listed]);
    const located = asked
      .filter((name) => scan.inventory.nameIn(name) !== undefined)
      .map((name) => ({ name, ...this.images.locate(scan, name) }));
    // Without the image, the engine words the refusal.
    const engine = located[0]?.engine ?? this.backend.pool.anyEngine();
    for (const { name } of located) await this.distributor.ensureOn(engine, name, call);
    const response = await forward(call, engine, { path: imagePath(reference, '/push') });
    await relayProgress(call, engine, response, {
      onSuccess: async () => {
        for (const { name, image } of located) {
          // The name may have been rebuilt during the push.
          const imageId = (await this.images.catalog.recordOf(name, call.signal))?.imageId ?? image.id;
          if (imageId === image.id)
            await this.recorder.record(call, engine, { names: [name], imageId, inRegistry: true });
        }
      },
    });
  }

  private async pull(call: DockerCall): Promise<void> {
    const { repository, name } = pulledReference(call.query);
    await this.authorisePull(call, repository, name);
    const engine = await this.engineToPull(call, name);
    const names = new Set(name === undefined ? [] : [name]);
    await relayProgress(call, engine, await forward(call, engine), {
      onMessage: ({ status, id }) => {
        if (name === undefined && id && status?.startsWith('Pulling from ')) names.add(`${repository}:${id}`);
      },
      onSuccess: () =>
        name?.includes('@') === true
          ? this.pullElsewhere(call, engine)
          : this.recorder.record(call, engine, { names: [...names], inRegistry: true }),
    });
  }

  /** A pull may refresh a protected name from its registry, but not replace an image that was built or loaded here. */
  private async authorisePull({ principal, signal }: DockerCall, repository: string, name?: string): Promise<void> {
    const { view } = this.backend;
    for (const one of protectedImageNames(view, principal)) {
      if (name === undefined ? repositoryOf(one) !== repository : one !== name) continue;
      if (isOwnName(await this.images.catalog.recordOf(one, signal))) deny(imageNameDenial(view, principal, [one]));
    }
  }

  /** The one that has the name already downloads only what has changed. */
  private async engineToPull({ signal }: DockerCall, name: string | undefined): Promise<NodeEngine> {
    const known =
      name === undefined ? undefined : (await this.images.catalog.lookUp(name, signal)).inventory.find(name);
    const { pool } = this.backend;
    const own = pool.anyEngine();
    const architectureOf = ({ node }: NodeEngine): string | undefined => node.description?.platform.architecture;
    const holders = known?.copies.map(({ nodeId }) => pool.engine(nodeId)) ?? [];
    return holders.find((holder) => architectureOf(holder) === architectureOf(own)) ?? own;
  }

  /** A digest cannot be copied between engines, and only this request has the credentials. */
  private async pullElsewhere(call: DockerCall, done: NodeEngine): Promise<void> {
    const { query, apiMinor } = call;
    const headers = { 'x-registry-auth': call.headers['x-registry-auth'] ?? '' };
    const request = { method: 'POST', path: '/images/create', query, headers, apiMinor };
    const { silent } = await askPatiently(this.backend.pool, call, async (engine, signal) => {
      try {
        if (engine !== done) await completeOperation(engine, { ...request, signal });
      } catch (cause) {
        // One node's refusal, as for a platform that the image lacks, does not undo the pull.
        throw cause instanceof DockerError ? new DockerError(500, cause.message, { cause }) : cause;
      }
    });
    for (const { warning } of silent) await call.write(`${JSON.stringify({ status: `Not pulled: ${warning}` })}\r\n`);
  }

  private async import(call: DockerCall): Promise<void> {
    const name = targetName(call.query);
    if (name !== undefined) deny(imageNameDenial(this.backend.view, call.principal, [name]));
    const engine = this.backend.pool.anyEngine();
    await relayProgress(call, engine, await forward(call, engine), {
      onMessage: async ({ status = '' }) => {
        if (name === undefined || !/^sha256:[0-9a-f]{64}$/.test(status)) return;
        await this.recorder.record(call, engine, { names: [name], imageId: status });
      },
    });
  }
}
