import type { Duplex } from 'node:stream';
import type { OwnCalls, TerminalInput } from '@skep/dashboard-model';
import type { CallContext, Clock } from '@skep/ports';
import type { OperatorApi } from '../operator/operator-api.ts';

/** One call of a page, with the rights of its user. */
export interface PageCall<Response = unknown> {
  readonly api: OperatorApi;
  readonly context: CallContext;
  readonly clock: Clock;
  /** A connection to this manager's Docker API, which ends with the call. */
  readonly dialDockerApi: () => Duplex;
  /** Resolves when the socket has taken the response. Rejects once the call has ended. */
  readonly send: (response: Response) => Promise<void>;
  readonly onInput: (listener: (input: TerminalInput) => void) => void;
}

export type PageHandler<Method extends keyof OwnCalls> = (
  request: OwnCalls[Method]['request'],
  call: PageCall<OwnCalls[Method]['response']>,
) => Promise<void>;
