/** An image's name taken apart: [domain/]path[:tag][@digest], grammar of the OCI distribution reference. */
export interface ImageReference {
  /** Registry, with its port when given; empty for Docker Hub. */
  readonly domain: string;
  readonly path: string;
  readonly tag: string;
  readonly digest: string;
}

const DOCKER_HUB = 'docker.io';
/** The registry API allows no longer name, domain included. */
const IMAGE_NAME_LENGTH_MAX = 255;

const PATH_COMPONENT = '[a-z0-9]+(?:(?:[._]|__|-+)[a-z0-9]+)*';
const PATH = new RegExp(`^${PATH_COMPONENT}(?:/${PATH_COMPONENT})*$`);
const DOMAIN_COMPONENT = '(?:[a-zA-Z0-9]|[a-zA-Z0-9][a-zA-Z0-9-]*[a-zA-Z0-9])';
const DOMAIN = new RegExp(`^(?:${DOMAIN_COMPONENT}(?:\\.${DOMAIN_COMPONENT})*|\\[[0-9a-fA-F:]+\\])(?::[0-9]+)?$`);
const TAG = /^\w[\w.-]{0,127}$/;
const DIGEST = /^[A-Za-z][A-Za-z0-9]*(?:[-_+.][A-Za-z][A-Za-z0-9]*)*:[0-9a-fA-F]{32,}$/;
const SHA256_DIGEST = /^sha256:[0-9a-f]{64}$/;

/** Undefined when the text is not an image reference. */
export function parseImageReference(text: string): ImageReference | undefined {
  const at = text.indexOf('@');
  const digest = at < 0 ? '' : text.slice(at + 1);
  if (at >= 0 && !isDigest(digest)) return undefined;
  const named = at < 0 ? text : text.slice(0, at);
  // A colon after the last slash starts a tag; one before it belongs to the registry's port.
  const colon = named.indexOf(':', named.lastIndexOf('/') + 1);
  const tag = colon < 0 ? '' : named.slice(colon + 1);
  if (colon >= 0 && !TAG.test(tag)) return undefined;
  const name = colon < 0 ? named : named.slice(0, colon);
  if (name.length > IMAGE_NAME_LENGTH_MAX) return undefined;
  const { domain, path } = splitDomain(name);
  if (domain !== '' && !DOMAIN.test(domain)) return undefined;
  if (!PATH.test(path)) return undefined;
  return { domain, path, tag, digest };
}

/** The registry an image comes from: `host:port` as it was written, else `docker.io`. */
export function registryOf(image: string): string {
  const domain = parseImageReference(image)?.domain ?? '';
  return domain === '' || domain === 'index.docker.io' ? DOCKER_HUB : domain;
}

/** The image with `:latest` where it has neither tag nor digest; anything that is no reference stays as it is. */
export function withDefaultTag(image: string): string {
  const reference = parseImageReference(image);
  return reference !== undefined && reference.tag === '' && reference.digest === '' ? `${image}:latest` : image;
}

/**
 * The reference as engines list it, so that all spellings of a name compare equal: `app:latest` for
 * `docker.io/library/app`, and `app@digest` for `app:1@digest`. Undefined for an image id and for invalid text.
 */
export function listedImageName(image: string): string | undefined {
  const reference = /^(?:sha256:[0-9a-f]+|[0-9a-f]{64})$/.test(image) ? undefined : parseImageReference(image);
  if (reference === undefined) return undefined;
  const { domain, path, tag, digest } = reference;
  const repository = registryOf(image) === DOCKER_HUB ? path.replace(/^library\/(?=[^/]+$)/, '') : `${domain}/${path}`;
  return digest === '' ? `${repository}:${tag || 'latest'}` : `${repository}@${digest}`;
}

function isDigest(text: string): boolean {
  return text.startsWith('sha256:') ? SHA256_DIGEST.test(text) : DIGEST.test(text);
}

/** The first part is a registry when it could not be a user's name on Docker Hub: a dot, a port, or localhost. */
function splitDomain(name: string): { domain: string; path: string } {
  const slash = name.indexOf('/');
  const first = slash < 0 ? '' : name.slice(0, slash);
  const isDomain = first === 'localhost' || /[.:]/.test(first) || first !== first.toLowerCase();
  return isDomain ? { domain: first, path: name.slice(slash + 1) } : { domain: '', path: name };
}

/** The twelve digits that Docker shows of a digest, or of an image that ends with one. */
export function shortDigestOf(digest: string): string {
  return digest.replace(/^.*:/, '').slice(0, 12);
}
