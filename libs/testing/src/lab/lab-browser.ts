import { writeFileSync } from 'node:fs';
import { findOnPath } from './lab-requirements.ts';
import { LabError } from './lab-error.ts';
import type { LabHost } from './lab-host.ts';

/** Writes a script that starts Chromium on a host of the lab, and returns its path for Playwright. */
export function chromiumOn(host: LabHost): string {
  const chromium = findOnPath('chromium');
  if (chromium === undefined) throw new LabError('unavailable', 'chromium is not on the PATH. Install it.');
  const words = [...host.enterCommand, chromium].map((word) => `'${word.replaceAll("'", String.raw`'\''`)}'`);
  const script = `${host.directory}/chromium`;
  writeFileSync(script, `#!/bin/sh\nexec ${words.join(' ')} "$@"\n`, { mode: 0o755 });
  return script;
}
