// Each of a stack's builds is tagged with a digest of its settings, because its image name may be another build's too.
import { createHash } from 'node:crypto';
import path from 'node:path';
import type { StackBuild } from '@skep/compose';
import { listedImageName } from '@skep/objects';

const DIGEST_LENGTH = 12;
const SETTINGS_NAME = new RegExp(`:settings-[0-9a-f]{${DIGEST_LENGTH}}$`);

/** Covers the keys that decide what is in the image, and is the same for every checkout of the `project` folder. */
export function settingsNameOf(build: StackBuild, stack: string, project: string): string {
  const portable = (source: string, base = project): string =>
    path.isAbsolute(source) ? path.relative(base, source).replaceAll(path.sep, '/') : source;
  const sorted = (pairs: Readonly<Record<string, string>>): unknown => Object.entries(pairs).sort();
  const { image, context, dockerfile = '', dockerfileInline, target, network, extraHosts, platforms } = build;
  const settings = [
    ...[stack, listedImageName(image), portable(context), path.posix.normalize(portable(dockerfile, context))],
    ...[dockerfileInline, target, sorted(build.args), sorted(build.labels), network, extraHosts, platforms],
    build.additionalContexts.map((one) => [one.name, one.kind, 'source' in one && portable(one.source)]).sort(),
  ];
  const digest = createHash('sha256').update(JSON.stringify(settings)).digest('hex');
  return `${image.replace(/:[^/]*$/, '')}:settings-${digest.slice(0, DIGEST_LENGTH)}`;
}

export function isSettingsName(name: string): boolean {
  return SETTINGS_NAME.test(name);
}
