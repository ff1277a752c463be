import type { IprouteHost } from '@skep/adapter-iproute';
import { StateFile } from '../model/state-file.ts';

/** Forwarding by IPv6 is for the whole node or not at all. Written, it changes that of every device. */
const FORWARDING = 'net/ipv6/conf/all/forwarding';

/** A kernel parameter as it was found, and what the agent has made it. */
interface ChangedParameter {
  readonly path: string;
  readonly found: string;
  readonly set: string;
}

/**
 * Has the node forward by IPv6 from the first network that needs it until the node leaves. What was there before is on
 * disk before anything is changed, so that it can be put back whatever happens in between.
 */
export class Ipv6Forwarding {
  private readonly host: Pick<IprouteHost, 'sysctl' | 'ensureSysctl'>;
  private readonly file: StateFile<{ readonly format: 1; readonly parameters: readonly ChangedParameter[] }>;

  constructor(host: Pick<IprouteHost, 'sysctl' | 'ensureSysctl'>, directory: string) {
    this.host = host;
    this.file = new StateFile(`${directory}/ipv6-parameters.json`, {
      parameters: [{ path: 'string', found: 'string', set: 'string' }],
    });
  }

  /** Idempotent. `devices` are all that the node has. */
  async ensure(devices: readonly string[]): Promise<void> {
    const { host, file } = this;
    const found = await host.sysctl(FORWARDING);
    if (found === '1') return;
    const changes: ChangedParameter[] = [{ path: FORWARDING, found: found ?? '0', set: '1' }];
    for (const device of ['default', ...devices]) {
      const own = `net/ipv6/conf/${device}/forwarding`;
      if ((await host.sysctl(own)) === '1') changes.push({ path: own, found: '1', set: '1' });
    }
    for (const device of devices) {
      // A node that forwards no longer listens to routers, from which it may have its address, unless it is told to.
      const path = `net/ipv6/conf/${device}/accept_ra`;
      if ((await host.sysctl(path)) === '1') changes.push({ path, found: '1', set: '2' });
    }
    // Somebody may have switched off forwarding alone: what was changed with it the first time is still so.
    const known = (await file.load())?.parameters ?? [];
    const parameters = new Map([...known, ...changes].map((change) => [change.path, change]));
    await file.save({ format: 1, parameters: [...parameters.values()] });
    for (const { path, set } of changes.reverse()) await host.ensureSysctl(path, set);
  }

  /** Puts back what was there before, but for what somebody else has changed since. */
  async restore(): Promise<void> {
    const { host, file } = this;
    const ours: ChangedParameter[] = [];
    for (const change of (await file.load())?.parameters ?? []) {
      if ((await host.sysctl(change.path)) === change.set) ours.push(change);
    }
    // Forwarding of all comes first: it changes that of each device.
    for (const { path, found } of ours) await host.ensureSysctl(path, found);
    await file.remove();
  }
}
