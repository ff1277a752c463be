import type { IprouteHost } from '@skep/adapter-iproute';
import { StateFile } from '../model/state-file.ts';

/** IPv6 forwarding can only be enabled for the whole node. Writing this also changes every device's setting. */
const FORWARDING = 'net/ipv6/conf/all/forwarding';

/** A kernel parameter with its original value and the value that the agent set. */
interface ChangedParameter {
  readonly path: string;
  readonly found: string;
  readonly set: string;
}

/**
 * Enables IPv6 forwarding from the first network that needs it until the node leaves. The original values are saved to
 * disk before any change, so that they can be restored even after a crash.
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

  /** Idempotent. `devices` must list all of the node's devices. */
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
      // With forwarding on, router advertisements are ignored unless this is 2. The node's address may depend on them.
      const path = `net/ipv6/conf/${device}/accept_ra`;
      if ((await host.sysctl(path)) === '1') changes.push({ path, found: '1', set: '2' });
    }
    // Keep the earlier record. If someone disabled only forwarding, the other changes from back then still apply.
    const known = (await file.load())?.parameters ?? [];
    const parameters = new Map([...known, ...changes].map((change) => [change.path, change]));
    await file.save({ format: 1, parameters: [...parameters.values()] });
    for (const { path, set } of changes.reverse()) await host.ensureSysctl(path, set);
  }

  /** Restores the original values, except those that someone else has changed since. */
  async restore(): Promise<void> {
    const { host, file } = this;
    const ours: ChangedParameter[] = [];
    for (const change of (await file.load())?.parameters ?? []) {
      if ((await host.sysctl(change.path)) === change.set) ours.push(change);
    }
    // all/forwarding is restored first, because it overwrites each device's setting.
    for (const { path, found } of ours) await host.ensureSysctl(path, found);
    await file.remove();
  }
}
