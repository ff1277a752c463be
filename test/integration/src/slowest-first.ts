import { readFileSync } from 'node:fs';
import { BaseSequencer, type TestSpecification } from 'vitest/node';

/** Orders the files as durations.txt does, so that no slow one ends the run alone. An unlisted one goes first. */
export class SlowestFirst extends BaseSequencer {
  override async sort(files: TestSpecification[]): Promise<TestSpecification[]> {
    const recorded = readFileSync(new URL('../durations.txt', import.meta.url), 'utf8').match(/src\/\S+/g) ?? [];
    const rankOf = ({ moduleId }: TestSpecification): number => recorded.findIndex((file) => moduleId.endsWith(file));
    return (await super.sort(files)).sort((a, b) => rankOf(a) - rankOf(b));
  }
}
