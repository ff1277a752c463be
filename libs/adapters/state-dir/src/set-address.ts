import type { SetAddressResponse } from '@skep/contracts';
import { asNetwork, findReservedOverlap, toReservedRanges } from '@skep/objects';
import { RpcError } from '@skep/ports';
import { type InterfaceAddress, parseAddressChoice } from './node-address.ts';
import type { StateDirectory } from './state-directory.ts';

const CANNOT = 'Cannot set the address';

/** Serves SetAddress for either process. `fixed` is the worker's --advertise-address, if it has one. */
export async function setAddress(
  directory: Pick<StateDirectory, 'loadSettings' | 'saveAddress'>,
  address: string,
  local: readonly InterfaceAddress[],
  fixed = '',
): Promise<SetAddressResponse> {
  const settings = await directory.loadSettings();
  if (settings === undefined)
    throw new RpcError('failed-precondition', `${CANNOT}: this machine is not part of a cluster.`);
  const choice = parseAddressChoice(address, local);
  if (typeof choice === 'string') throw new RpcError('invalid-argument', choice);
  if (fixed !== '' && fixed !== address) {
    const remedy = 'Change or remove that setting (SKEP_ADVERTISE_ADDRESS), and restart the worker.';
    throw new RpcError('failed-precondition', `${CANNOT}: the worker has --advertise-address ${fixed}. ${remedy}`);
  }
  const overlap = findReservedOverlap(toReservedRanges(settings.reservedRange), [asNetwork(choice.host)]);
  if (overlap !== undefined) throw new RpcError('invalid-argument', `${CANNOT}: ${overlap}. Use another.`);
  const { nodeId, role, advertiseAddress } = await directory.saveAddress(choice);
  return { nodeId, role, advertiseAddress, translated: choice.isAddressTranslated === true };
}
