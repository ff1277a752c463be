import type { WatchVolumeOperationResponse } from '@skep/contracts';
import { computePace, describeBytesDone, type Pace } from '@skep/objects';
import type { VNode } from 'preact';
import { useMemo, useRef } from 'preact/hooks';

/** The phase of a running operation, and how far that has come. Each new `progress` is a reading for the rate. */
export function OperationStep({ progress }: { readonly progress: WatchVolumeOperationResponse }): VNode {
  const { operation, doneBytes, totalBytes, awaitedNode, awaited = '' } = progress;
  const { id, phase } = operation;
  const pace = useRef<Pace>();
  const amount = useMemo(() => {
    const reading = { phase: `${id} ${phase}`, atMs: performance.now(), doneBytes, totalBytes };
    pace.current = computePace(pace.current, reading);
    return describeBytesDone(pace.current);
  }, [progress]);
  const wait = awaitedNode === '' ? awaited : `node ${awaitedNode}`;
  return (
    <>
      <progress aria-label="Progress" max={totalBytes || 1} value={totalBytes > 0 ? doneBytes : 0} />
      <p>
        Step: {phase.replaceAll('-', ' ')}
        {amount !== '' && `, ${amount}`}
        {wait !== '' && `, waiting for ${wait}`}
      </p>
    </>
  );
}
