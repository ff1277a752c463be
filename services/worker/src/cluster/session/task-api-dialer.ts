import type { Duplex } from 'node:stream';
import { ByteStream, NO_BYTES, type NodeCredentials, RpcChannel } from '@skep/adapter-grpc';
import type { TaskApiMethods } from '@skep/contracts';
import type { ManagerList } from './manager-list.ts';

const DIAL_DEADLINE_MS = 3_000;

/** Connects tasks to a manager's Docker API. Any manager serves it, so the last one that answered is tried first. */
export class TaskApiDialer {
  private readonly credentials: NodeCredentials;
  private readonly managers: Pick<ManagerList, 'all'>;
  private preferred = '';

  constructor(credentials: NodeCredentials, managers: Pick<ManagerList, 'all'>) {
    this.credentials = credentials;
    this.managers = managers;
  }

  /** Rejects with the last manager's error when none accepts. */
  async dial(taskId: string): Promise<Duplex> {
    const addresses = this.managers.all.toSorted((a, b) => Number(b === this.preferred) - Number(a === this.preferred));
    let failure: unknown = new Error('no manager is known');
    for (const address of addresses) {
      try {
        const stream = await this.dialAt(address, taskId);
        this.preferred = address;
        return stream;
      } catch (error) {
        failure = error;
      }
    }
    throw failure;
  }

  private async dialAt(address: string, taskId: string): Promise<Duplex> {
    const channel = new RpcChannel({ address, credentials: this.credentials, keepConnected: false, pipelined: false });
    const call = channel.client<TaskApiMethods>('TaskApi').dialTaskApi({});
    const timer = setTimeout(() => call.cancel(), DIAL_DEADLINE_MS);
    try {
      await call.write({ taskId, data: NO_BYTES, end: false });
      return (await ByteStream.connect(call)).once('close', () => channel.close());
    } catch (error) {
      channel.close();
      throw error;
    } finally {
      clearTimeout(timer);
    }
  }
}
