import { BaseSequencer, type TestSpecification } from 'vitest/node';

/** Short files that take long. Without earlier results Vitest goes by size, and one of them would end the run alone. */
const SLOW = /\/(compose-file|thirty-replicas|volume-moves|database|stacks|releasing|recorded-state)\.spec/;

/** Slow files that need a build of build-ahead.ts, in the order in which those are ready. */
const BUILT_FOR = [
  'installed-cluster',
  'release',
  'getting-started',
  'cluster-encryption',
  'rolling-upgrade',
  'packages',
];

/** The files that run before those, which take about eight minutes. */
const HEAD_START_FILES = 12;

export class SlowestFirst extends BaseSequencer {
  override async sort(files: TestSpecification[]): Promise<TestSpecification[]> {
    const sorted = await super.sort(files);
    const slow = [
      ...BUILT_FOR.flatMap((name) => sorted.filter(({ moduleId }) => moduleId.endsWith(`/${name}.spec.ts`))),
      ...sorted.filter(({ moduleId }) => SLOW.test(moduleId)),
    ];
    const others = sorted.filter((file) => !slow.includes(file));
    const head = others.splice(0, HEAD_START_FILES);
    // Many of them unpack or copy something, so they alternate with files that wait more than they compute.
    return [...head, ...slow.flatMap((file) => [file, ...others.splice(0, 2)]), ...others];
  }
}
