import path from 'node:path';
import { grpcPage } from './grpc-page.ts';
import { inspectPage, settingsPage } from './help-pages.ts';
import { swarmctlPage } from './swarmctl-page.ts';
import { yamlPage } from './yaml-page.ts';

export const ROOT = path.resolve(import.meta.dirname, '../../..');

/** The generated pages, by their paths in the repository. */
export async function generateReference(): Promise<ReadonlyMap<string, string>> {
  return new Map([
    ['docs/reference/swarmctl.md', await swarmctlPage()],
    ['docs/reference/skep-inspect.md', await inspectPage()],
    ['docs/reference/yaml.md', yamlPage()],
    ['docs/reference/grpc.md', grpcPage(path.join(ROOT, 'proto'))],
    ['docs/reference/settings.md', settingsPage()],
  ]);
}
