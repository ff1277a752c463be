import type { CallContext } from '@skep/ports';
import type { OperationCall } from './operation-call.ts';

/** The context for the records that an operation keeps. It has all rights, so the HTTP edge may not import it. */
export function asManager(call: OperationCall, signal = call.signal): CallContext {
  return { ...call.context, caller: { kind: 'internal' }, signal };
}
