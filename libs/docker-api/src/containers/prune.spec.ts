import { OPERATION_LABEL, VOLUME_COPY_OF_LABEL } from '@skep/objects';
import { expect, it } from 'vitest';
import { volumePruneFilter } from './prune.ts';

it('prunes neither the copies nor the staged data of a restore', () => {
  const isPruned = volumePruneFilter(new Map([['all', ['true']]]), 44, () => false);
  const labels = [{}, { [VOLUME_COPY_OF_LABEL]: 'db' }, { [OPERATION_LABEL]: 'op' }];
  expect(labels.map((Labels) => isPruned({ Name: 'old', Driver: 'local', Labels }))).toEqual([true, false, false]);
});
