import { BaseSequencer, type TestSpecification } from 'vitest/node';

/** Short files that take long. Without earlier results Vitest goes by size, and one of them would end the run alone. */
const SLOW =
  /\/(packages|installed-cluster|rolling-upgrade|release|compose-file|getting-started|thirty-replicas)\.spec/;

export class SlowestFirst extends BaseSequencer {
  override async sort(files: TestSpecification[]): Promise<TestSpecification[]> {
    const sorted = await super.sort(files);
    const slow = sorted.filter(({ moduleId }) => SLOW.test(moduleId));
    const others = sorted.filter((file) => !slow.includes(file));
    // Most of them build or unpack something, so they alternate with files that wait more than they compute.
    return [...slow.flatMap((file) => [file, ...others.splice(0, 2)]), ...others];
  }
}
