import { EngineClient, type EngineRequest, type EngineResponse, exchange } from '@skep/adapter-docker/client';
import { messageOf } from '@skep/base';
import { DockerError } from '@skep/docker-api/error';
import type { HelperEngine } from '@skep/helper-containers';

/** This node's engine, as helpers use it. */
export class LocalEngine extends EngineClient implements HelperEngine {
  readonly name: string;
  private readonly socketPath: string;

  constructor(socketPath: string, hostname: string) {
    super();
    this.socketPath = socketPath;
    this.name = hostname;
  }

  send(request: EngineRequest): Promise<EngineResponse> {
    return exchange({ socketPath: this.socketPath, agent: false }, request).catch((cause: unknown) =>
      Promise.reject(this.unanswered(cause)),
    );
  }

  protected unanswered(cause: unknown): DockerError {
    return new DockerError(503, `the engine did not answer: ${messageOf(cause)}`);
  }

  protected refused(status: number, reason: string): DockerError {
    return new DockerError(status, reason);
  }
}
