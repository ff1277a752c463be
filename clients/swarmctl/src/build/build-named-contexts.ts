// Additional contexts: as BuildKit's options, or written into the Dockerfile for a builder that lacks those.
import { createHash } from 'node:crypto';
import { type ImageUse, imageUsesOf } from '@skep/adapter-docker/dockerfile';
import type { StackBuild } from '@skep/compose';
import { listedImageName } from '@skep/objects';

type Context = StackBuild['additionalContexts'][number];
type Build = Pick<StackBuild, 'additionalContexts' | 'args'>;

const NEEDS_ENGINE = 'needs BuildKit on Docker Engine 23 or later';

/** The name under which BuildKit asks for a folder, and caches it. */
export function servedNameOf(folder: string): string {
  return `folder-${createHash('sha256').update(folder).digest('hex').slice(0, 16)}`;
}

/** The Dockerfile frontend's options. Contexts of services must have been replaced with their images. */
export function toContextOptions({ additionalContexts }: Build): Record<string, string> {
  return Object.fromEntries(additionalContexts.map((context) => [`context:${keyOf(context.name)}`, valueOf(context)]));
}

function valueOf(context: Context): string {
  // Offered as a folder, so that the build fails, with the reason, only if BuildKit asks the session for it.
  if (context.kind === 'unusable') return `local:${servedNameOf(context.name)}`;
  if (context.kind === 'folder') return `local:${servedNameOf(context.source)}`;
  return context.kind === 'image' ? `docker-image://${context.source}` : context.source;
}

/**
 * Writes the images of additional contexts into the Dockerfile, in place of their names. Throws if it uses any other
 * kind of context, because the builder would pull an image of that name.
 */
export function inlineContexts(
  build: Build,
  dockerfile: string,
): { readonly text: string; readonly warnings: readonly string[] } {
  const contexts = new Map(build.additionalContexts.map((context) => [keyOf(context.name), context]));
  const unused = new Set(contexts.values());
  const replace = (text: string, { reference, start, end }: ImageUse): string => {
    const context = contexts.get(keyOf(reference));
    if (context === undefined) return text;
    unused.delete(context);
    if (context.kind === 'image') return text.slice(0, start) + context.source + text.slice(end);
    throw refusalOf(context);
  };
  // The parser's positions do not count a byte order mark.
  const plain = dockerfile.replace(/^\uFEFF/, '');
  const uses = imageUsesOf(plain, new Map(Object.entries(build.args)));
  const text = uses.toSorted((a, b) => b.start - a.start).reduce(replace, plain);
  const why = `The Dockerfile names no such image, and replacing a stage ${NEEDS_ENGINE}. Remove it, or upgrade.`;
  return { text, warnings: [...unused].map(({ name }) => `the additional context "${name}" is ignored. ${why}`) };
}

/** The error for an additional context that the builder cannot be given. */
export function refusalOf(context: Context): Error {
  const subject = `the additional context "${context.name}"`;
  if (context.kind === 'unusable') return new Error(`${subject} cannot be used. ${context.reason}`);
  return new Error(`${subject} ${NEEDS_ENGINE}. Upgrade the building node, or move the files into the main context.`);
}

/** BuildKit looks a name up in its short form. */
function keyOf(name: string): string {
  return (listedImageName(name) ?? name).replace(/:latest$/, '');
}
