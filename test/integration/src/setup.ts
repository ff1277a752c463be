// Runs before every spec file.
import { ensureDebianPackages, TEST_PACKAGES, useEngine } from '@skep/testing';
import { beforeAll } from 'vitest';
import { startCpuMeter } from './cpu-meter.ts';

// A suite has installed what it needs. This is for a file that is run alone on a fresh machine.
if (process.env['SKEP_SUITE'] === undefined) await ensureDebianPackages(TEST_PACKAGES);
// Its labs use the engine that SKEP_TEST_ENGINE names.
await useEngine();

beforeAll(({}, file) => {
  const stop = startCpuMeter();
  return () => void Object.assign(file.meta, { cpuSeconds: stop() });
});
