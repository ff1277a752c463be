import type { VolumePin, VolumeSnapshot } from '@skep/contracts';
import { STACK_LABEL, VOLUME_COPY_OF_LABEL } from '@skep/objects';
import type { Labels } from '../../local-volumes/operations/operation-state.ts';

/** The labels for a restored volume that has to be created. */
export function restoredLabels(pin: VolumePin | undefined, snapshot: Pick<VolumeSnapshot, 'labels'>): Labels {
  const { [STACK_LABEL]: labelled, [VOLUME_COPY_OF_LABEL]: _, ...labels } = pin?.definition?.labels ?? snapshot.labels;
  return labelled === undefined || pin?.stack === undefined ? labels : { ...labels, [STACK_LABEL]: pin.stack };
}
