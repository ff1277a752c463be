import { Controller, Delete, Get, Param, Post } from '@nestjs/common';
import {
  clusterDiskUsage,
  DISK_USAGE_TYPES,
  type DiskUsage,
  DockerError,
  IMAGE_LIST_FILTERS,
  IMAGE_PRUNE_FILTERS,
  LISTED_USAGE_API_MAX,
  listImages,
  withUsageTotals,
} from '@skep/docker-api';
import { askLiveEngines } from '../../engine-operations/ask-engines.ts';
import { locateImage, scanImages } from '../../engine-operations/images/image-locator.ts';
import { addName, recordNames } from '../../engine-operations/images/image-names.ts';
import { pruneImages, removeImage, removePlatforms } from '../../engine-operations/images/removal.ts';
import { imagePath } from '../../../engines/pool/engine-images.ts';
import { Call, DockerCall } from '../docker-call.ts';
import { proxy } from '../proxy.ts';

/** Parameters of /images/json that add to its entries. */
const DETAIL_PARAMETERS = ['shared-size', 'digests', 'manifests', 'identity'];

/** Lists, describes, names and removes images. */
@Controller()
export class ImagesController {
  @Get('images/json')
  async list(@Call() call: DockerCall): Promise<void> {
    const { apiMinor } = call;
    const filters = new Map(call.filters(IMAGE_LIST_FILTERS));
    const oldFilter = apiMinor < 41 ? call.query.get('filter') : null;
    if (oldFilter) filters.set('reference', [...(filters.get('reference') ?? []), oldFilter]);
    const query = Object.fromEntries([...call.query].filter(([name]) => DETAIL_PARAMETERS.includes(name)));
    const { inventory } = await scanImages(call, { query, apiMinor });
    const nowMs = call.process.clock.wallTimeMs();
    call.reply(200, listImages(inventory, { all: call.flag('all'), filters, apiMinor, nowMs }));
  }

  @Get('images/:reference/json')
  async inspect(@Call() call: DockerCall, @Param('reference') reference: string): Promise<void> {
    const { image, engine } = locateImage(call, await scanImages(call), reference);
    const { query, apiMinor, signal } = call;
    const inspection = await engine.json<object>({ path: imagePath(image.id, '/json'), query, apiMinor, signal });
    call.reply(200, { ...inspection, RepoTags: image.tags, RepoDigests: image.digests });
  }

  @Get('images/:reference/history')
  async history(@Call() call: DockerCall, @Param('reference') reference: string): Promise<void> {
    const scan = await scanImages(call);
    const { image, engine } = locateImage(call, scan, reference);
    const { query, apiMinor, signal } = call;
    const request = { path: imagePath(image.id, '/history'), query, apiMinor, signal };
    const steps = (await engine.json<{ Id: string }[]>(request)).map((step) => {
      const tags = scan.inventory.find(step.Id)?.tags ?? [];
      return { ...step, Tags: tags.length === 0 ? null : tags };
    });
    call.reply(200, steps);
  }

  @Get('images/:reference/attestations')
  async attestations(@Call() call: DockerCall, @Param('reference') reference: string): Promise<void> {
    const { image, engine } = locateImage(call, await scanImages(call), reference);
    await proxy(call, engine, { path: imagePath(image.id, '/attestations') });
  }

  @Post('images/:reference/tag')
  async tag(@Call() call: DockerCall, @Param('reference') reference: string): Promise<void> {
    const name = call.target('imageName');
    if (name === undefined) throw new DockerError(400, 'The parameter "repo" is missing. Give the new name in it.');
    await addName(call, reference, name, call.buildOrigin);
    call.reply(201);
  }

  @Post('commit')
  async commit(@Call() call: DockerCall): Promise<void> {
    const [name, { engine, id }] = [call.target('imageName'), call.target('container')];
    const { apiMinor, signal } = call;
    const query = new URLSearchParams(call.query);
    query.set('container', id);
    // Older engines refuse a commit whose content type is not JSON, even without a body.
    const request = {
      query,
      headers: { 'content-type': 'application/json' },
      json: await call.json(),
      apiMinor,
      signal,
    };
    const created = await engine.json<{ Id: string }>({ method: 'POST', path: '/commit', ...request });
    await recordNames(call, engine, { names: name === undefined ? [] : [name], imageId: created.Id });
    call.reply(201, created);
  }

  @Delete('images/:reference')
  async remove(@Call() call: DockerCall): Promise<void> {
    const target = call.target('imageToRemove');
    if (call.apiMinor >= 50 && call.query.has('platforms')) {
      return call.reply(200, await removePlatforms(call, target, call.query));
    }
    call.reply(200, await removeImage(call, target, { force: call.flag('force'), noprune: call.flag('noprune') }));
  }

  @Post('images/prune')
  async prune(@Call() call: DockerCall): Promise<void> {
    call.reply(200, await pruneImages(call, call.filters(IMAGE_PRUNE_FILTERS), call.query));
  }

  @Get('system/df')
  async diskUsage(@Call() call: DockerCall): Promise<void> {
    const { query } = call;
    const apiMinor = Math.min(call.apiMinor, LISTED_USAGE_API_MAX);
    const types = apiMinor < 42 ? [] : query.getAll('type');
    const unknown = types.find((type) => !DISK_USAGE_TYPES.includes(type));
    if (unknown !== undefined) throw new DockerError(400, `unknown object type: ${unknown}`);
    const { answers, silent } = await askLiveEngines(call, (engine, signal) =>
      engine.json<DiskUsage>({ path: '/system/df', query, apiMinor, signal }),
    );
    const lists = answers.map(({ engine, value }) => ({ engine, value: value.Images ?? [] }));
    const { inventory } = await call.cluster.images.catalog.combine({ answers: lists, silent }, call.signal);
    const usages = answers.map(({ value }) => value);
    // The response filter knows the lists by their older names.
    const usage = call.visible(clusterDiskUsage(usages, inventory, { types, apiMinor }));
    call.reply(200, call.apiMinor === apiMinor ? usage : withUsageTotals(usage, call.flag('verbose')));
  }
}
