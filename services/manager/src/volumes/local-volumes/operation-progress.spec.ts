import { expect, it } from 'vitest';
import { OperationProgress } from './operation-progress.ts';

it('has no total while a part counts bytes without one', () => {
  const progress = new OperationProgress();
  progress.report('files', { doneBytes: 1, totalBytes: 10 });
  progress.report('dump', { doneBytes: 50, totalBytes: 0 });
  expect(progress.ofAll(['files', 'queued'])).toMatchObject({ doneBytes: 1, totalBytes: 10 });
  expect(progress.ofAll(['dump', 'files', 'queued'])).toMatchObject({ doneBytes: 51, totalBytes: 0 });
});
