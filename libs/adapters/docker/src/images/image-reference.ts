/** An image as the pull call wants it. */
export interface PullReference {
  readonly name: string;
  /** A tag, or a digest with its algorithm. */
  readonly tag: string;
}

/**
 * Splits `name[:tag][@digest]`. A digest wins over a tag, as with `docker pull`; neither means `latest`. The colon of a
 * registry's port is not a tag.
 */
export function parseImageReference(image: string): PullReference {
  const at = image.indexOf('@');
  const named = at === -1 ? image : image.slice(0, at);
  const colon = named.lastIndexOf(':');
  const hasTag = colon > named.lastIndexOf('/');
  const name = hasTag ? named.slice(0, colon) : named;
  if (at !== -1) return { name, tag: image.slice(at + 1) };
  return { name, tag: hasTag ? named.slice(colon + 1) : 'latest' };
}
