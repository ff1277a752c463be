import { constants, existsSync, openSync } from 'node:fs';
import { appendFile, mkdir, rename, stat } from 'node:fs/promises';
import { Socket } from 'node:net';
import path from 'node:path';
import { messageOf } from '@skep/base';
import type { NodeProxyOptions } from '../proxy-options.ts';

/** At this size the log replaces the previous one, "access.log.1". */
const FILE_BYTES_MAX = 50 * 1024 * 1024;

/** Lines gather in the pipe for this long, so that a busy proxy costs the worker little. */
const BATCH_PERIOD_MS = 10;

const MKFIFO_TIMEOUT_MS = 10_000;

/**
 * Copies HAProxy's access log from a named pipe to a file. The pipe outlasts the worker. While it is full HAProxy drops
 * lines, so neither a slow disk nor a stopped worker delays a request.
 */
export class AccessLog {
  readonly pipePath: string;
  private readonly options: NodeProxyOptions;
  private pipe: Socket | undefined;

  constructor(options: NodeProxyOptions) {
    this.options = options;
    this.pipePath = path.join(options.runDirectory, 'access.pipe');
  }

  async open(): Promise<void> {
    const { commands, logger, signal } = this.options;
    if (!existsSync(this.pipePath)) {
      this.close();
      await commands.run(['mkfifo', '-m', '600', this.pipePath], { timeoutMs: MKFIFO_TIMEOUT_MS, signal });
    }
    if (this.pipe !== undefined) return;
    // Opened for writing too, so that it does not end when HAProxy does.
    const fd = openSync(this.pipePath, constants.O_RDWR | constants.O_NONBLOCK);
    const pipe = new Socket({ fd, writable: false }).unref();
    this.pipe = pipe;
    this.copy(pipe).catch((error: unknown) => {
      if (this.pipe === pipe) logger.warn('proxy.access-log-failed', { error: messageOf(error) });
    });
  }

  close(): void {
    this.pipe?.destroy();
    this.pipe = undefined;
  }

  private async copy(pipe: Socket): Promise<void> {
    const { logDirectory, stateDirectory, clock, logger, signal } = this.options;
    const file = path.join(logDirectory ?? stateDirectory, 'access.log');
    let isFailing = false;
    for await (const lines of pipe as AsyncIterable<Buffer>) {
      try {
        await mkdir(path.dirname(file), { recursive: true, mode: 0o700 });
        await appendFile(file, lines, { mode: 0o600 });
        if ((await stat(file)).size >= FILE_BYTES_MAX && lines.at(-1) === 0x0a) await rename(file, `${file}.1`);
        isFailing = false;
      } catch (error) {
        if (!isFailing) logger.warn('proxy.access-log-failed', { error: messageOf(error) });
        isFailing = true;
      }
      await clock.sleep(BATCH_PERIOD_MS, signal);
    }
  }
}
