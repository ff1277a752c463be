import { listedImageName, parseImageReference } from '@skep/objects';
import { DockerError } from '../docker-error.ts';
import { repositoryOf } from './image-inventory.ts';

/** The listed name that `repo` and `tag` give an image; undefined without `repo`. Throws DockerError. */
export function targetName(query: URLSearchParams): string | undefined {
  const repo = query.get('repo');
  if (!repo) return undefined;
  const name = withTag(repo, query.get('tag'));
  if (name.includes('@')) throw new DockerError(400, `refusing to create a tag with a digest reference: ${name}`);
  return name;
}

/** What a pull asks for. `name` is undefined for all tags of the repository. Throws DockerError. */
export function pulledReference(query: URLSearchParams): {
  readonly repository: string;
  readonly name: string | undefined;
} {
  const image = query.get('fromImage') ?? '';
  const tag = query.get('tag');
  const name = withTag(image, tag);
  const parts = parseImageReference(image);
  return { repository: repositoryOf(name), name: tag || parts?.tag || parts?.digest ? name : undefined };
}

/** `tag`, which may be a digest, replaces the one in `image`. */
function withTag(image: string, tag: string | null): string {
  const listed = mustList(image);
  return tag ? mustList(`${repositoryOf(listed)}${tag.includes(':') ? '@' : ':'}${tag}`) : listed;
}

function mustList(image: string): string {
  const listed = listedImageName(image);
  if (listed !== undefined) return listed;
  throw new DockerError(400, `invalid reference format: "${image}". Use [registry/]name[:tag], with a lowercase name.`);
}
