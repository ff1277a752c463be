import type { Mount } from '@skep/contracts';
import type { DiskSpace, EngineDiagnostics } from '@skep/ports';
import { EngineApi, parseReply } from './api/engine-api.ts';
import { toEngineError } from './api/engine-failure.ts';
import { type EngineReply, pathSegment } from './api/engine-http.ts';
import type { CreatedJson, HealthcheckJson } from './api/engine-json.ts';
import { ImageDisk } from './images/image-directory.ts';
import { type VolumeJson, volumeWarning } from './containers/volume-warning.ts';

const CALL_DEADLINE_MS = 5_000;
const ENGINE_PROBE_TIMEOUT_MS = 30_000;

interface HealthJson {
  readonly Config?: { readonly Shell?: readonly string[] | null; readonly Healthcheck?: HealthcheckJson | null };
  /** The last few probes, the newest last. */
  readonly State?: { readonly Health?: { readonly Log?: readonly { readonly Output?: string }[] | null } | null };
}

/** Diagnostics of the engine behind a unix socket that speaks the Docker Engine API. */
export class DockerDiagnostics implements EngineDiagnostics {
  private readonly api: EngineApi;
  private readonly imageDisk = new ImageDisk();

  constructor(socketPath: string) {
    this.api = new EngineApi(socketPath);
  }

  close(): void {
    this.api.close();
  }

  async freeSpace(signal: AbortSignal): Promise<DiskSpace> {
    const { bavail, blocks, bsize, files, ffree } = await this.imageDisk.stat(() => this.api.info(signal));
    // File systems without a fixed number of inodes, such as btrfs, report 0 of 0.
    const hasInodes = files === 0 || ffree > 0;
    return { availableBytes: hasInodes ? bavail * bsize : 0, totalBytes: blocks * bsize };
  }

  async lastProbeOutput(containerId: string, signal: AbortSignal): Promise<string> {
    const found = await this.inspect<HealthJson>(`/containers/${pathSegment(containerId)}/json`, signal);
    return found?.State?.Health?.Log?.at(-1)?.Output ?? '';
  }

  async runHealthCheck(containerId: string, signal: AbortSignal): Promise<boolean> {
    const container = `/containers/${pathSegment(containerId)}`;
    const { Healthcheck: check, Shell: shell } =
      (await this.inspect<HealthJson>(`${container}/json`, signal))?.Config ?? {};
    const [kind, ...words] = check?.Test ?? [];
    const command = kind === 'CMD-SHELL' ? [...(shell ?? ['/bin/sh', '-c']), ...words] : words;
    const post = async (path: string, body: object, deadlineMs: number): Promise<EngineReply> => {
      const reply = await this.api.call({ method: 'POST', path, body, lane: 'stream', deadlineMs, signal });
      if (reply.status >= 300) throw toEngineError(reply, `run the health check of container ${containerId}`);
      return reply;
    };
    // The reply to the start ends with the output, and thus with the command.
    const body = { Cmd: command, AttachStdout: true, AttachStderr: true };
    const exec = `/exec/${parseReply<CreatedJson>(await post(`${container}/exec`, body, CALL_DEADLINE_MS)).Id}`;
    await post(`${exec}/start`, {}, (check?.Timeout ?? 0) / 1e6 || ENGINE_PROBE_TIMEOUT_MS);
    return (await this.inspect<{ readonly ExitCode: number | null }>(`${exec}/json`, signal))?.ExitCode === 0;
  }

  async volumeWarnings(mounts: readonly Mount[], signal: AbortSignal): Promise<readonly string[]> {
    const warnings: string[] = [];
    for (const { type, source, volume } of mounts) {
      if (type !== 'volume' || source === '' || volume === undefined) continue;
      const found = await this.inspect<VolumeJson>(`/volumes/${pathSegment(source)}`, signal);
      const warning = found && volumeWarning(source, volume, found);
      if (warning !== undefined) warnings.push(warning);
    }
    return warnings;
  }

  private async inspect<T>(path: string, signal: AbortSignal): Promise<T | undefined> {
    const reply = await this.api.call({ method: 'GET', path, lane: 'call', deadlineMs: CALL_DEADLINE_MS, signal });
    if (reply.status === 404) return undefined;
    if (reply.status !== 200) throw toEngineError(reply, `read ${path}`);
    return parseReply<T>(reply);
  }
}
