import { Readable } from 'node:stream';
import { Controller, Get, Param, Post } from '@nestjs/common';
import { hasRole, imageNameDenial } from '@skep/access';
import type { EngineResponse, NodeEngine } from '../../pool/node-engine.ts';
import { deny } from '../access/denial.ts';
import { Backend } from '../backend.ts';
import { Call, DockerCall } from '../docker-call.ts';
import { forward, proxy } from '../proxy.ts';
import { checkArchive } from './archive-check.ts';
import { ImageDistributor } from './image-distributor.ts';
import { ImageLocator, noSuchImage } from './image-locator.ts';
import { NameRecorder } from './name-recorder.ts';
import { relayProgress } from './progress-relay.ts';

/** `docker load` and `docker save`. */
@Controller('images')
export class ArchiveController {
  constructor(
    private readonly backend: Backend,
    private readonly images: ImageLocator,
    private readonly distributor: ImageDistributor,
    private readonly recorder: NameRecorder,
  ) {}

  @Post('load')
  async load(@Call() call: DockerCall): Promise<void> {
    const { pool } = this.backend;
    const engine = call.nodeHint === undefined ? pool.anyEngine() : pool.engine(call.nodeHint);
    await relayProgress(call, engine, await this.sendArchive(call, engine), {
      onMessage: async ({ stream = '' }) => {
        const name = /^Loaded image: ([^\s@]+)\s*$/.exec(stream)?.[1];
        if (name === undefined) return;
        call.objectName ||= name;
        await this.recorder.record(call, engine, { names: [name] });
      },
    });
  }

  @Get(':reference/get')
  saveOne(@Call() call: DockerCall, @Param('reference') reference: string): Promise<void> {
    return this.save(call, [reference]);
  }

  @Get('get')
  saveMany(@Call() call: DockerCall): Promise<void> {
    return this.save(call, call.query.getAll('names'));
  }

  /** An engine names the images before it reports them, so the names are checked on their way to it. */
  private async sendArchive(call: DockerCall, engine: NodeEngine): Promise<EngineResponse> {
    const { principal, request } = call;
    if (hasRole(principal, 'admin')) return forward(call, engine);
    const chunks = request.iterator({ destroyOnReturn: false }) as AsyncIterable<Buffer>;
    const checked = checkArchive(chunks, (names) => deny(imageNameDenial(this.backend.view, principal, names)));
    const refusal = Promise.withResolvers<never>();
    const body = Readable.from(checked, { objectMode: false }).once('error', (error) => {
      request.resume();
      refusal.reject(error);
    });
    // Some engines send the head of their response before they have read the archive.
    const isSent = new Promise((resolve) => body.once('end', resolve));
    const answered = forward(call, engine, { body }).then(async (response) => {
      if (response.message.on('error', () => undefined).statusCode === 200) await isSent;
      return response;
    });
    return Promise.race([refusal.promise, answered]);
  }

  /** One engine writes the archive, so that shared layers are in it once. It first gets the images that it lacks. */
  private async save(call: DockerCall, given: readonly string[]): Promise<void> {
    const scan = await this.images.scan(call);
    const references = given.flatMap((reference) => {
      const tags = scan.inventory.tagsOfRepository(reference) ?? [];
      return tags.length > 0 ? tags : [reference];
    });
    const located = references.map((reference) => this.images.locate(scan, reference));
    const sizeOn = (nodeId: string): number =>
      located
        .flatMap(({ image }) => image.copies.filter((copy) => copy.nodeId === nodeId))
        .reduce((sum, { summary }) => sum + (summary.Size ?? 0), 0);
    const [best] = located.map(({ engine }) => engine).sort((a, b) => sizeOn(b.nodeId) - sizeOn(a.nodeId));
    const engine = best ?? this.backend.pool.anyEngine();
    const query = new URLSearchParams([...call.query].filter(([name]) => name !== 'names'));
    for (const reference of references) {
      if (!(await this.distributor.ensureOn(engine, reference, call))) throw noSuchImage(reference);
      query.append('names', reference);
    }
    await proxy(call, engine, { path: '/images/get', query });
  }
}
