import { Controller, Get, Param, Post } from '@nestjs/common';
import { imageNameDenial } from '@skep/access';
import { DockerError, IMAGE_LIST_FILTERS, listImages, targetName } from '@skep/docker-api';
import { listedImageName } from '@skep/objects';
import { imagePath, tagImage } from '../../pool/engine-images.ts';
import { deny } from '../access/denial.ts';
import { visibleAnswer } from '../access/visibility.ts';
import { Backend } from '../backend.ts';
import { ContainerLocator } from '../containers/container-locator.ts';
import { Call, DockerCall } from '../docker-call.ts';
import { ImageLocator } from './image-locator.ts';
import { NameRecorder } from './name-recorder.ts';

/** Parameters of /images/json that add to its entries. */
const DETAIL_PARAMETERS = ['shared-size', 'digests', 'manifests'];

/** Lists, describes and names images. */
@Controller()
export class ImagesController {
  constructor(
    private readonly backend: Backend,
    private readonly images: ImageLocator,
    private readonly containers: ContainerLocator,
    private readonly recorder: NameRecorder,
  ) {}

  @Get('images/json')
  async list(@Call() call: DockerCall): Promise<void> {
    const { apiMinor } = call;
    const filters = new Map(call.filters(IMAGE_LIST_FILTERS));
    const oldFilter = apiMinor < 41 ? call.query.get('filter') : null;
    if (oldFilter) filters.set('reference', [...(filters.get('reference') ?? []), oldFilter]);
    const query = Object.fromEntries([...call.query].filter(([name]) => DETAIL_PARAMETERS.includes(name)));
    const { inventory } = await this.images.scan(call, { query, apiMinor });
    const nowMs = this.backend.process.clock.wallTimeMs();
    call.reply(200, listImages(inventory, { all: call.flag('all'), filters, apiMinor, nowMs }));
  }

  @Get('images/:reference/json')
  async inspect(@Call() call: DockerCall, @Param('reference') reference: string): Promise<void> {
    const { image, engine } = this.images.locate(await this.images.scan(call), reference);
    const { query, apiMinor, signal } = call;
    const inspection = await engine.json<object>({ path: imagePath(image.id, '/json'), query, apiMinor, signal });
    call.reply(200, {
      ...visibleAnswer(call.principal, 'image', inspection),
      RepoTags: image.tags,
      RepoDigests: image.digests,
    });
  }

  @Get('images/:reference/history')
  async history(@Call() call: DockerCall, @Param('reference') reference: string): Promise<void> {
    const scan = await this.images.scan(call);
    const { image, engine } = this.images.locate(scan, reference);
    const { query, apiMinor, signal } = call;
    const steps = await engine.json<{ Id: string }[]>({
      path: imagePath(image.id, '/history'),
      query,
      apiMinor,
      signal,
    });
    const withTags = steps.map((step) => {
      const tags = scan.inventory.find(step.Id)?.tags ?? [];
      return { ...step, Tags: tags.length === 0 ? null : tags };
    });
    call.reply(200, visibleAnswer(call.principal, 'history', withTags));
  }

  @Post('images/:reference/tag')
  async tag(@Call() call: DockerCall, @Param('reference') reference: string): Promise<void> {
    const name = targetName(call.query);
    if (name === undefined) throw new DockerError(400, 'The parameter "repo" is missing. Give the new name in it.');
    call.objectName = name;
    deny(imageNameDenial(this.backend.view, call.principal, [name]));
    const scan = await this.images.catalog.lookUp(reference, call.signal);
    const { image, engine } = this.images.locate(scan, reference);
    await tagImage(engine, image.id, name, call.signal);
    // The name keeps a worker's image collector from deleting any of the copies.
    await this.backend.pool.askAll(async (other, within) => {
      const isHolder = other !== engine && image.copies.some(({ nodeId }) => nodeId === other.nodeId);
      if (isHolder) await tagImage(other, image.id, name, within);
    }, call.signal);
    if (name !== listedImageName(reference))
      await this.recorder.record(call, engine, { names: [name], imageId: image.id });
    call.reply(201);
  }

  @Post('commit')
  async commit(@Call() call: DockerCall): Promise<void> {
    const name = targetName(call.query);
    if (name !== undefined) deny(imageNameDenial(this.backend.view, call.principal, [name]));
    const { engine, id } = await this.containers.container(call.query.get('container') ?? '', call);
    const { apiMinor, signal } = call;
    const query = new URLSearchParams(call.query);
    query.set('container', id);
    // Older engines refuse a commit whose content type is not JSON, even without a body.
    const request = { query, headers: { 'content-type': 'application/json' }, json: await call.json() };
    const created = await engine.json<{ Id: string }>({
      method: 'POST',
      path: '/commit',
      ...request,
      apiMinor,
      signal,
    });
    await this.recorder.record(call, engine, { names: name === undefined ? [] : [name], imageId: created.Id });
    call.reply(201, created);
  }
}
