import type { Principal } from '@skep/access';
import type { CallContext, Clock, Logger } from '@skep/ports';
import type { OperatorApi } from '../operator/operator-api.ts';
import type { EnginePool } from '../../engines/pool/engine-pool.ts';
import type { ImageSupply } from '../../engines/images/image-supply.ts';

/** What an operation may use of the cluster. The store is not part of it. */
export interface ClusterParts {
  /** The node of this manager. */
  readonly nodeId: string;
  readonly api: OperatorApi;
  readonly pool: EnginePool;
  readonly images: ImageSupply;
}

/** One client's call of an operation on the engines. It is already authorised, so operations decide no access. */
export interface OperationCall {
  readonly cluster: ClusterParts;
  readonly process: { readonly clock: Clock; readonly logger: Logger; readonly dockerApiSocketPath: string };
  readonly context: CallContext;
  readonly principal: Principal;
  /** The stack for which a deploy builds. It is one that the caller may change. */
  readonly stack?: string | undefined;
  /** Aborts when the client goes away or has its answer. */
  readonly signal: AbortSignal;
  /** The x of the client's API version 1.x. */
  readonly apiMinor: number;
  /** Tells the client of problems that do not fail the call. */
  readonly warn: (warnings: readonly string[]) => void;
}

/** Runs `work` with a signal that aborts after `deadlineMs`, and not when the client goes away. */
export async function withDeadline<T>(
  { process }: Pick<OperationCall, 'process'>,
  deadlineMs: number,
  work: (signal: AbortSignal) => Promise<T>,
): Promise<T> {
  const [ended, late] = [new AbortController(), new AbortController()];
  void process.clock.sleep(deadlineMs, ended.signal).then(() => {
    if (!ended.signal.aborted) late.abort(new DOMException('The deadline has passed.', 'TimeoutError'));
  });
  try {
    return await work(late.signal);
  } finally {
    ended.abort();
  }
}
