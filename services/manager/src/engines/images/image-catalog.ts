import type { ImageName } from '@skep/contracts';
import { ImageInventory, type ImageSummary } from '@skep/docker-api';
import { listedImageName } from '@skep/objects';
import { type ImageInspection, inspectCopy } from '../pool/engine-images.ts';
import type { EnginePool, PoolAnswers } from '../pool/engine-pool.ts';

export interface ImageCatalogDependencies {
  readonly pool: EnginePool;
  /** Images.ListImageNames. */
  readonly listNames: (names: readonly string[], signal: AbortSignal) => Promise<readonly ImageName[]>;
}

/** What the nodes that answered have. */
export interface ImageScan {
  readonly inventory: ImageInventory;
  readonly records: readonly ImageName[];
  readonly silent: PoolAnswers<unknown>['silent'];
}

/** Finds images in the cluster. Nothing is cached, because engines also change behind the managers' backs. */
export class ImageCatalog {
  private readonly dependencies: ImageCatalogDependencies;

  constructor(dependencies: ImageCatalogDependencies) {
    this.dependencies = dependencies;
  }

  /** Every image of every node, intermediate ones too. */
  async scan(
    signal: AbortSignal,
    { query = {}, ...version }: { readonly query?: Readonly<Record<string, string>>; readonly apiMinor?: number } = {},
  ): Promise<ImageScan> {
    const request = { path: '/images/json', query: { ...query, all: '1' }, ...version };
    const ask = this.dependencies.pool.askAll(
      (engine, within) => engine.json<ImageSummary[]>({ ...request, signal: within }),
      signal,
    );
    return this.combine(await ask, signal);
  }

  /** A scan from lists that the caller has collected. */
  async combine(lists: PoolAnswers<readonly ImageSummary[]>, signal: AbortSignal): Promise<ImageScan> {
    return scanOf(lists, await this.dependencies.listNames([], signal));
  }

  /** A cheaper scan, which is complete only for what one reference means. */
  async lookUp(reference: string, signal: AbortSignal): Promise<ImageScan> {
    const record = await this.recordOf(reference, signal);
    const lists = await this.dependencies.pool.askAll(async (engine, within) => {
      const found = await inspectCopy(engine, record?.imageId || reference, within);
      return found === undefined ? [] : [summaryOf(found)];
    }, signal);
    return scanOf(lists, record === undefined ? [] : [record]);
  }

  async recordOf(reference: string, signal: AbortSignal): Promise<ImageName | undefined> {
    const name = listedImageName(reference);
    return name === undefined ? undefined : (await this.dependencies.listNames([name], signal))[0];
  }
}

function scanOf(lists: PoolAnswers<readonly ImageSummary[]>, records: readonly ImageName[]): ImageScan {
  const nodes = lists.answers.map(({ engine, value }) => ({ nodeId: engine.nodeId, images: value }));
  return { inventory: new ImageInventory(nodes, records), records, silent: lists.silent };
}

function summaryOf({ Id, Parent, RepoTags, RepoDigests, Created }: ImageInspection): ImageSummary {
  const createdMs = Date.parse(Created ?? '') || 0;
  const names = { RepoTags: RepoTags ?? [], RepoDigests: RepoDigests ?? [] };
  return { Id, ParentId: Parent ?? '', Created: Math.floor(createdMs / 1000), ...names };
}
