import { readFileSync } from 'node:fs';
import { BaseSequencer, type TestSpecification } from 'vitest/node';

/** Orders the files as their record does, so that no slow one ends the run alone. An unlisted one goes first. */
export class SlowestFirst extends BaseSequencer {
  override async sort(files: TestSpecification[]): Promise<TestSpecification[]> {
    const record = new URL(
      `../../../tools/suite/durations/${process.env['SKEP_SUITE'] ?? 'full'}.txt`,
      import.meta.url,
    );
    const recorded = readFileSync(record, 'utf8').match(/(?<= lab )\S+/g) ?? [];
    const rankOf = ({ moduleId }: TestSpecification): number => recorded.findIndex((file) => moduleId.endsWith(file));
    return (await super.sort(files)).sort((a, b) => rankOf(a) - rankOf(b));
  }
}
