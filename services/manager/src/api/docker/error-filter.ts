import { randomBytes } from 'node:crypto';
import type { IncomingMessage } from 'node:http';
import { type ArgumentsHost, Catch, type ExceptionFilter, HttpException } from '@nestjs/common';
import { hideOtherNames } from '@skep/access';
import { DockerError, statusOfCode, unservedEndpoint } from '@skep/docker-api';
import { RpcError } from '@skep/ports';
import type { Backend } from './backend.ts';
import { DockerCall } from './docker-call.ts';

/** Turns whatever a route throws into the Engine API's error response. */
@Catch()
export class ErrorFilter implements ExceptionFilter {
  private readonly backend: Backend;

  constructor(backend: Backend) {
    this.backend = backend;
  }

  catch(error: unknown, host: ArgumentsHost): void {
    this.answer(DockerCall.of(host.switchToHttp().getRequest<{ readonly raw: IncomingMessage }>().raw), error);
  }

  answer(call: DockerCall, error: unknown): void {
    if (call.signal.aborted || call.response.writableEnded) return;
    const failure = this.toDockerError(call, error);
    const { status } = failure;
    call.conclude(failure);
    // A stream that has begun can only be cut, which clients report as an unexpected end.
    if (call.response.headersSent) return void call.response.destroy();
    // The rest of an oversized body is not read, and a stranger keeps no connection.
    if (status === 413 || call.context.caller.kind === 'anonymous') call.response.setHeader('connection', 'close');
    const { message } = failure;
    const hidesNames = call.isLimitedToStacks && call.isInCluster;
    call.reply(status, { message: hidesNames ? hideOtherNames(this.backend.view, call.principal, message) : message });
  }

  private toDockerError({ method, path }: DockerCall, error: unknown): DockerError {
    if (error instanceof DockerError) return error;
    if (error instanceof RpcError) return new DockerError(statusOfCode(error.code), error.message);
    if (error instanceof HttpException && error.getStatus() === 404) return unservedEndpoint(method, path);
    const errorId = randomBytes(4).toString('hex');
    this.backend.process.logger.error('docker-api-failed', { method, path, errorId, error });
    return new DockerError(500, `Internal error ${errorId}: see the manager's log.`);
  }
}
