import { DockerError } from '../docker-error.ts';
import { type Filters, matchesLabels } from '../query.ts';
import { type ImageInventory, type ImageSummary, type InventoryImage, repositoryOf } from './image-inventory.ts';
import { parseUntil } from './until.ts';

export const IMAGE_LIST_FILTERS = ['dangling', 'label', 'before', 'since', 'reference', 'until'];
export const IMAGE_PRUNE_FILTERS = ['dangling', 'label', 'label!', 'until'];

export interface ImageListRequest {
  /** Intermediate images too. */
  readonly all: boolean;
  readonly filters: Filters;
  readonly apiMinor: number;
  readonly nowMs: number;
}

/** The body of /images/json. Throws DockerError for a filter that is not valid. */
export function listImages(inventory: ImageInventory, request: ImageListRequest): readonly ImageSummary[] {
  const { all, filters, apiMinor, nowMs } = request;
  const dangling = danglingFilter(filters);
  const createdOf = (reference: string): number => {
    const found = inventory.find(reference);
    if (found === undefined) throw new DockerError(404, `No such image: ${reference}`);
    return found.copies[0].summary.Created;
  };
  const before = Math.min(...(filters.get('before') ?? []).map(createdOf));
  const since = Math.max(...(filters.get('since') ?? []).map(createdOf));
  const isSelected = imageSelector(filters, nowMs);
  const patterns = filters.get('reference')?.map(globOf);
  const matches = (name: string): boolean =>
    patterns?.some((pattern) => pattern.test(name) || pattern.test(repositoryOf(name))) ?? true;
  return inventory.images.flatMap((image) => {
    const { Created } = image.copies[0].summary;
    if (Created >= before || Created <= since || !isSelected(image)) return [];
    const [tags, digests] = [image.tags.filter(matches), image.digests.filter(matches)];
    const isNameless = tags.length + digests.length === 0;
    if (isNameless && (patterns !== undefined || (!all && inventory.isParent(image)))) return [];
    if (dangling === true ? image.tags.length > 0 : dangling === false && isNameless) return [];
    return [summaryOf({ ...image, tags, digests }, apiMinor)];
  });
}

/** The engine's entry with the cluster's names, and the containers of all nodes. */
export function summaryOf({ tags, digests, copies }: InventoryImage, apiMinor: number): ImageSummary {
  const counts = copies.map(({ summary }) => summary.Containers ?? -1);
  const isPlaceholder = apiMinor < 43 && tags.length + digests.length === 0;
  return {
    ...copies[0].summary,
    RepoTags: isPlaceholder ? ['<none>:<none>'] : tags,
    RepoDigests: isPlaceholder ? ['<none>@<none>'] : digests,
    Containers: counts.includes(-1) ? -1 : counts.reduce((sum, count) => sum + count),
  };
}

/** Whether an image passes the filters `label`, `label!` and `until`. Throws DockerError. */
export function imageSelector(filters: Filters, nowMs: number): (image: InventoryImage) => boolean {
  const untilMs = Math.min(...(filters.get('until') ?? []).map((text) => parseUntil(text, nowMs)));
  const excluded = filters.get('label!');
  return ({ copies: [{ summary }] }) => {
    const labels = summary.Labels ?? {};
    if (summary.Created * 1000 > untilMs || !matchesLabels(labels, filters.get('label'))) return false;
    return excluded === undefined || !matchesLabels(labels, excluded);
  };
}

/** Undefined without the filter. Throws DockerError. */
export function danglingFilter(filters: Filters): boolean | undefined {
  const values = filters.get('dangling');
  if (values === undefined) return undefined;
  if (values.every((value) => value === 'true' || value === '1')) return true;
  if (values.every((value) => value === 'false' || value === '0')) return false;
  throw new DockerError(400, `invalid filter 'dangling=[${values.join(' ')}]'`);
}

/** Go's path.Match, in which `*` and `?` match no slash. It never backtracks beyond the last `*`. */
function globOf(pattern: string): { test(name: string): boolean } {
  const invalid = (): DockerError => new DockerError(400, `invalid filter 'reference=${pattern}': bad pattern`);
  const steps = (pattern.match(/\\.|\[[^\]]+\]|./gs) ?? []).map((token): ((char: string) => boolean) | '*' => {
    if (token === '*') return token;
    if (token === '[' || token === '\\') throw invalid();
    if (token === '?') return (char) => char !== '/';
    if (!token.startsWith('[')) return (char) => char === token.at(-1);
    try {
      const range = new RegExp(token);
      return (char) => range.test(char);
    } catch {
      throw invalid();
    }
  });
  return {
    test: (name) => {
      let [at, step, starStep, starEnd] = [0, 0, -1, 0];
      while (at < name.length) {
        const next = steps[step];
        if (next === '*') [starStep, starEnd, step] = [step, at, step + 1];
        else if (next?.(name.charAt(at)) === true) [at, step] = [at + 1, step + 1];
        else if (starStep < 0 || name[starEnd] === '/') return false;
        else [starEnd, at, step] = [starEnd + 1, starEnd + 1, starStep + 1];
      }
      return steps.slice(step).every((rest) => rest === '*');
    },
  };
}
