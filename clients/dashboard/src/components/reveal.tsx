import type { VNode } from 'preact';
import { useState } from 'preact/hooks';
import { hasRole } from '../session/cluster.ts';

/** Whether to show the values of variables, and the button for that. A viewer is never sent them, and has no button. */
export function useReveal(): { readonly isRevealed: boolean; readonly button: VNode | false } {
  const [isRevealed, setRevealed] = useState(false);
  const button = hasRole('operator') && (
    <button type="button" onClick={() => setRevealed(!isRevealed)}>
      {isRevealed ? 'Hide values' : 'Reveal values'}
    </button>
  );
  return { isRevealed, button };
}
