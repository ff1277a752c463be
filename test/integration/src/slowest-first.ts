import { readFileSync } from 'node:fs';
import { BaseSequencer, type TestSpecification } from 'vitest/node';

/** These would only wait for build-ahead.ts if they started first. */
const NEEDS_A_BUILD = /\/(installed-cluster|rolling-upgrade)\.spec/;
const HEAD_START_FILES = 12;

/** Orders the files as durations.txt does, so that no slow one ends the run alone. An unlisted one goes first. */
export class SlowestFirst extends BaseSequencer {
  override async sort(files: TestSpecification[]): Promise<TestSpecification[]> {
    const recorded = readFileSync(new URL('../durations.txt', import.meta.url), 'utf8').match(/src\/\S+/g) ?? [];
    const rankOf = ({ moduleId }: TestSpecification): number => recorded.findIndex((file) => moduleId.endsWith(file));
    const sorted = (await super.sort(files)).sort((a, b) => rankOf(a) - rankOf(b));
    const waiting = sorted.filter(({ moduleId }) => NEEDS_A_BUILD.test(moduleId));
    const others = sorted.filter((file) => !waiting.includes(file));
    const head = others.splice(0, HEAD_START_FILES);
    // They unpack and copy much, so they alternate with other files.
    return [...head, ...waiting.flatMap((file) => [file, ...others.splice(0, 2)]), ...others];
  }
}
