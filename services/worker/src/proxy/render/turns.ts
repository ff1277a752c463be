import { type Pool, slotNameOf } from '../pools.ts';

/** A turn is divided into this many shares. */
export const TURN_SHARES = 65_536;

/**
 * A weighted round robin as a table with one turn for each task (the alias method). A turn is "SLOT", or
 * "SLOT,OTHER,SHARES" for a light task, which keeps only these shares of its turn and leaves the rest to a heavier one.
 */
export function computeTurns(slots: Pool['slots']): string[] {
  const active = slots.flatMap((slot, index) =>
    slot?.isRetired === false && slot.backend.weight > 0 ? [{ index, weight: slot.backend.weight }] : [],
  );
  const wholeTurn = active.reduce((sum, { weight }) => sum + weight, 0);
  const tasks = active.map(({ index, weight }) => ({ slot: slotNameOf(index), due: weight * active.length, rest: '' }));
  const light = tasks.filter(({ due }) => due < wholeTurn);
  for (const heavy of tasks.filter(({ due }) => due > wholeTurn)) {
    for (let giver = light.pop(); giver; giver = heavy.due > wholeTurn ? light.pop() : undefined) {
      giver.rest = `,${heavy.slot},${Math.round((giver.due / wholeTurn) * TURN_SHARES)}`;
      heavy.due -= wholeTurn - giver.due;
    }
    if (heavy.due < wholeTurn) light.push(heavy);
  }
  return tasks.map(({ slot, rest }) => slot + rest);
}
