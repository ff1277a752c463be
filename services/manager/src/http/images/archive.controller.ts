import { Controller, Get, Param, Post } from '@nestjs/common';
import { Backend } from '../backend.ts';
import { Call, DockerCall } from '../docker-call.ts';
import { forward, proxy } from '../proxy.ts';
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
    const engine = this.backend.pool.anyEngine();
    await relayProgress(call, engine, await forward(call, engine), {
      onMessage: async ({ stream = '' }) => {
        const name = /^Loaded image: ([^\s@]+)\s*$/.exec(stream)?.[1];
        if (name !== undefined) await this.recorder.record(call, engine, { names: [name] });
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
