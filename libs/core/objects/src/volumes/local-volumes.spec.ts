import { expect, it } from 'vitest';
import { PROJECT_PATH_LABEL } from '../projects/project-mounts.ts';
import { volumeRemedy } from './local-volumes.ts';

it("does not advise a read-only mount for a project's folder, which may hold a database", () => {
  const folder = { labels: { [PROJECT_PATH_LABEL]: './db' }, driverOptions: {} };
  expect(volumeRemedy('shop_db', 'unreachable', folder)).not.toContain(':ro');
});
