import type { EngineResponse } from '@skep/adapter-docker/client';
import { DockerError } from '@skep/docker-api';
import { RpcError } from '@skep/ports';
import { errorIn, type ProgressMessage, progressOf } from '../../../engines/pool/engine-images.ts';
import type { NodeEngine } from '../../../engines/pool/node-engine.ts';
import type { DockerCall } from '../docker-call.ts';
import { relay } from '../proxy.ts';

export interface ProgressHooks {
  /** Runs before the client gets the message. */
  readonly onMessage?: (message: ProgressMessage) => Promise<void> | void;
  /** Runs after a stream without an error, before the client sees its end. */
  readonly onSuccess?: () => Promise<void>;
}

/** Relays the progress of a build, load, pull or push. A hook's error ends the stream as an engine's would. */
export async function relayProgress(
  call: DockerCall,
  engine: NodeEngine,
  response: EngineResponse,
  { onMessage, onSuccess }: ProgressHooks,
): Promise<void> {
  if (response.message.statusCode !== 200) return relay(call, response);
  call.startStream(response.message.headers['content-type'] ?? 'application/json');
  try {
    let hasFailed = false;
    for await (const { line, message } of progressOf(engine, response.message)) {
      hasFailed ||= errorIn(message) !== undefined;
      await onMessage?.(message);
      await call.write(line);
    }
    if (hasFailed) call.conclude('failed');
    else await onSuccess?.();
  } catch (error) {
    if (!(error instanceof DockerError || error instanceof RpcError)) throw error;
    call.conclude(error instanceof DockerError && error.status === 403 ? error : 'failed');
    await call.write(`${JSON.stringify({ errorDetail: { message: error.message }, error: error.message })}\r\n`);
  }
  call.response.end();
}
