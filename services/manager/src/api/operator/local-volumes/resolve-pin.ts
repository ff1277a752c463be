import { objectDenial, type Principal } from '@skep/access';
import type { VolumePin } from '@skep/contracts';
import { RpcError } from '@skep/ports';
import type { StoreView } from '@skep/store';
import { deny } from '../base/errors.ts';

/** A volume's pin. Throws RpcError if there is none, or if it is outside the caller's stacks. */
export function resolvePin(view: StoreView, principal: Principal, name: string): VolumePin {
  const pin = view.get('pin', name);
  if (pin === undefined) {
    throw new RpcError(
      'not-found',
      `There is no pinned volume "${name}". Run "swarmctl volume ls" to see the volumes. ` +
        `To pin an existing one, run "swarmctl volume adopt ${name} NODE".`,
    );
  }
  deny(objectDenial(view, principal, { kind: 'pin', object: pin }));
  return pin;
}
