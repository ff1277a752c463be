import type { Platform } from '@skep/contracts';
import { canonicalArchitecture } from '@skep/objects';

/** A manifest or an index, as a registry has it under this digest. */
export interface Manifest {
  readonly digest: string;
  readonly text: string;
}

interface IndexEntry {
  readonly digest?: unknown;
  readonly platform?: { readonly os?: unknown; readonly architecture?: unknown } | null;
}

/** Whether engines of these platforms pull the same for both. Throws SyntaxError for a text that is not JSON. */
export function isSameImage(one: Manifest, other: Manifest, platforms: readonly Platform[]): boolean {
  const pairs = platforms.map((platform) => [choicesOf(one, platform), choicesOf(other, platform)] as const);
  return pairs.some(([choices]) => choices.length > 0) && pairs.every(([a, b]) => a.join() === b.join());
}

/** The digests among which an engine chooses. Nodes do not report a variant such as v7, so every variant counts. */
function choicesOf({ digest, text }: Manifest, node: Platform): readonly string[] {
  const { manifests } = { ...(JSON.parse(text) as { readonly manifests?: unknown }) };
  if (!Array.isArray(manifests)) return [digest];
  return manifests
    .map((entry: IndexEntry | null): IndexEntry => ({ ...entry }))
    .filter(({ platform }) => {
      const { os, architecture } = { ...platform };
      // An entry without a platform, such as a nested index, may be for any.
      if (typeof architecture !== 'string' || architecture === '') return true;
      return (
        (!os || os === node.os) && canonicalArchitecture(architecture) === canonicalArchitecture(node.architecture)
      );
    })
    .map((entry) => (typeof entry.digest === 'string' ? entry.digest : digest));
}
