import type { ImageName } from '@skep/contracts';
import { isKeepName, keptIdOf, listedImageName } from '@skep/objects';
import { DockerError } from '../docker-error.ts';

/** An entry of an engine's /images/json. Fields that are not named here are passed on. */
export interface ImageSummary {
  readonly Id: string;
  readonly ParentId?: string;
  readonly RepoTags?: readonly string[] | null;
  readonly RepoDigests?: readonly string[] | null;
  /** Seconds since the epoch. */
  readonly Created: number;
  readonly Size?: number;
  readonly SharedSize?: number;
  readonly Containers?: number;
  readonly Labels?: Readonly<Record<string, string>> | null;
}

export interface NodeImages {
  readonly nodeId: string;
  readonly images: readonly ImageSummary[];
}

/** An image on one node. */
export interface ImageCopy {
  readonly nodeId: string;
  /** The engine's own, which may mean other images in the cluster. */
  readonly tags: readonly string[];
  /** The IDs in its keep names, which are not among `tags`. */
  readonly keptIds: readonly string[];
  readonly summary: ImageSummary;
}

/** An image with its names in the cluster, and every node that has it. */
export interface InventoryImage {
  readonly id: string;
  readonly tags: readonly string[];
  readonly digests: readonly string[];
  /** The copy on the node that built it comes first, because only that one knows its parents. */
  readonly copies: readonly [ImageCopy, ...ImageCopy[]];
}

/**
 * The images of several engines as those of one host. A recorded name means the recorded image. Any other name means
 * the most recently created image that has it on some node, so that every manager gives the same answer.
 */
export class ImageInventory {
  /** Newest first. */
  readonly images: readonly InventoryImage[];
  private readonly byId: ReadonlyMap<string, InventoryImage>;
  private readonly idsByName = new Map<string, string>();
  private readonly parentIds = new Set<string | undefined>();

  constructor(nodes: readonly NodeImages[], recorded: readonly ImageName[]) {
    const groups = groupCopies(nodes);
    const records = new Map(recorded.map((record) => [record.id, record]));
    // Without the original, a name means the copy to which another kind of image store gave another ID.
    const localIds = new Map(groups.flat().flatMap(({ keptIds, summary }) => keptIds.map((id) => [id, summary.Id])));
    for (const [{ summary }] of groups) localIds.delete(summary.Id);
    for (const { id, imageId } of recorded)
      if (imageId !== '') this.idsByName.set(id, localIds.get(imageId) ?? imageId);
    for (const { nodeId, tags, summary } of groups.flat()) {
      this.parentIds.add(summary.ParentId);
      for (const name of tags) {
        const isRemoved = records.get(name)?.staleNodeIds.includes(nodeId) === true;
        if (!isRemoved && !this.idsByName.has(name)) this.idsByName.set(name, summary.Id);
      }
      // The containerd image store derives a digest from every tag, also from an outdated one.
      const outdated = tags.filter((tag) => this.idsByName.get(tag) !== summary.Id);
      const derivedFrom = (names: readonly string[]): string[] =>
        names.map((tag) => `${repositoryOf(tag)}@${summary.Id}`);
      const [dropped, kept] = [derivedFrom(outdated), derivedFrom(tags.filter((tag) => !outdated.includes(tag)))];
      for (const name of namesIn(summary.RepoDigests)) {
        const isOutdated = dropped.includes(name) && !kept.includes(name);
        if (!isOutdated && !this.idsByName.has(name)) this.idsByName.set(name, summary.Id);
      }
    }
    const namesById = Map.groupBy([...this.idsByName.keys()].sort(), (name) => this.idsByName.get(name));
    this.images = groups.map((copies) => {
      const id = copies[0].summary.Id;
      const names = namesById.get(id) ?? [];
      return { id, copies, tags: names.filter((name) => !isDigest(name)), digests: names.filter(isDigest) };
    });
    this.byId = new Map(this.images.map((image) => [image.id, image]));
  }

  /** By name, and else by id or id prefix. Throws DockerError for a prefix of several ids. */
  find(reference: string): InventoryImage | undefined {
    const name = this.nameIn(reference);
    if (name !== undefined) return this.byId.get(this.idsByName.get(name) ?? '');
    const prefix = /^(?:sha256:)?([0-9a-f]{1,64})$/.exec(reference)?.[1];
    const [first, second] = prefix === undefined ? [] : this.images.filter(({ id }) => id.startsWith(prefix, 7));
    if (second === undefined) return first;
    throw new DockerError(400, `"${reference}" is a prefix of several image IDs. Give more digits.`);
  }

  /** The image with this ID, and its copies that have another ID because their engines have another image store. */
  equivalentsOf(imageId: string): readonly InventoryImage[] {
    return this.images.filter(
      ({ id, copies }) => id === imageId || copies.some(({ keptIds }) => keptIds.includes(imageId)),
    );
  }

  /** The reference as engines list it, if it is a name in the cluster. */
  nameIn(reference: string): string | undefined {
    const name = listedImageName(reference);
    return name !== undefined && this.idsByName.has(name) ? name : undefined;
  }

  /** Whether another image was built on top of it. */
  isParent({ id }: InventoryImage): boolean {
    return this.parentIds.has(id);
  }

  /** Every copy that has the name on its own node, whatever the cluster means by it. */
  copiesTagged(name: string): readonly { readonly image: InventoryImage; readonly copy: ImageCopy }[] {
    return this.images.flatMap((image) =>
      image.copies.filter(({ tags }) => tags.includes(name)).map((copy) => ({ image, copy })),
    );
  }

  /** The tags of a repository. Undefined when the reference is more than a repository's name. */
  tagsOfRepository(reference: string): readonly string[] | undefined {
    const name = listedImageName(`${reference}:latest`);
    if (name === undefined || isDigest(name)) return undefined;
    return this.images.flatMap(({ tags }) => tags.filter((tag) => repositoryOf(tag) === repositoryOf(name)));
  }
}

/** A listed name without its tag or digest. */
export function repositoryOf(name: string): string {
  return name.slice(0, isDigest(name) ? name.indexOf('@') : name.lastIndexOf(':'));
}

function isDigest(name: string): boolean {
  return name.includes('@');
}

/** Older API versions list an image without names as `<none>:<none>` and `<none>@<none>`. */
function namesIn(listed: readonly string[] | null | undefined): readonly string[] {
  return (listed ?? []).flatMap((name) => listedImageName(name) ?? []).filter((name) => !isKeepName(name));
}

export function keptIdsOf({ RepoTags }: Pick<ImageSummary, 'RepoTags'>): readonly string[] {
  return (RepoTags ?? []).flatMap((name) => keptIdOf(name) ?? []);
}

function groupCopies(nodes: readonly NodeImages[]): readonly InventoryImage['copies'][] {
  const copies = nodes.flatMap(({ nodeId, images }) =>
    images.map((summary) => ({ nodeId, summary, tags: namesIn(summary.RepoTags), keptIds: keptIdsOf(summary) })),
  );
  const isBuiltThere = ({ summary }: ImageCopy): number => Number(Boolean(summary.ParentId));
  copies.sort(
    (a, b) =>
      b.summary.Created - a.summary.Created ||
      Number(a.summary.Id > b.summary.Id) - Number(a.summary.Id < b.summary.Id) ||
      isBuiltThere(b) - isBuiltThere(a),
  );
  return [...Map.groupBy(copies, ({ summary }) => summary.Id).values()] as unknown as InventoryImage['copies'][];
}
