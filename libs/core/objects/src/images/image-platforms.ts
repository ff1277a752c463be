import type { Platform, ServiceSpec } from '@skep/contracts';
import { canonicalArchitecture } from '../services/constraint.ts';

/** For a service whose nodes emulate its image's platform, or whose image states a wrong one. */
export const ANY_PLATFORM_LABEL = 'com.skep.any-platform';

/** The 64-bit architectures that run the programs of a 32-bit one. */
const WIDER = new Map([
  ['386', 'amd64'],
  ['arm', 'arm64'],
]);

/** From an engine's answer to /images/NAME/json?manifests=1. Only the containerd store has manifests, from API 1.48. */
export interface InspectedPlatforms {
  readonly Os?: string;
  readonly Architecture?: string;
  readonly Manifests?:
    | readonly { readonly Available?: boolean; readonly ImageData?: { readonly Platform?: Partial<Platform> } }[]
    | null;
}

/** The platforms of the nodes that can run the image. Empty if the engine does not say. */
export function toImagePlatforms({ Os, Architecture, Manifests }: InspectedPlatforms): readonly Platform[] {
  const variants = (Manifests ?? []).flatMap(({ Available, ImageData }) => (Available && ImageData?.Platform) || []);
  const platforms = (variants.length > 0 ? variants : [{ os: Os, architecture: Architecture }]).flatMap(
    ({ os, architecture: own }) =>
      os && own && os !== 'unknown'
        ? [canonicalArchitecture(own), WIDER.get(own) ?? []].flat().map((architecture) => ({ os, architecture }))
        : [],
  );
  return [...new Map(platforms.map((one) => [platformText(one), one])).values()];
}

export function runsOnAnyPlatform({ annotations }: ServiceSpec): boolean {
  return annotations.labels[ANY_PLATFORM_LABEL] === 'true';
}

/** Why the image does not run on the node, with the remedy. Undefined if it does, or if either platform is unknown. */
export function describeMisfit(
  image: string,
  platforms: readonly Platform[],
  node: { readonly hostname?: string; readonly platform: Platform } | undefined,
): string | undefined {
  if (platforms.length === 0 || !node?.platform.architecture) return undefined;
  const [offered, needed] = [platforms.map(platformText), platformText(node.platform)];
  if (offered.includes(needed)) return undefined;
  const subject = node.hostname ? `node ${node.hostname}` : 'its node';
  return (
    `The image ${image.replace(/@.*/, '')} is for ${offered.join(', ')}, but ${subject} is ${needed}. ` +
    `Build it with "--platform ${needed}". ` +
    `If the node emulates it, give the service the label ${ANY_PLATFORM_LABEL}=true.`
  );
}

function platformText({ os, architecture }: Platform): string {
  return `${os.toLowerCase() || 'linux'}/${canonicalArchitecture(architecture)}`;
}
