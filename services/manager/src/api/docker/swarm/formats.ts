import { Injectable } from '@nestjs/common';
import type { Service, Task } from '@skep/contracts';
import { NetworkIndex } from '@skep/docker-api';
import { type Freshness, listNetworks } from '../../engine-operations/lists.ts';
import type { DockerCall } from '../docker-call.ts';
import { isSameList, ListWriter } from './list-writer.ts';

/** Longer than the polling periods of Traefik and Prometheus. After it, the cached JSON is freed. */
const IDLE_MS = 120_000;

/** What services and tasks are formatted with. Their JSON depends on the networks, and is cached with them. */
interface Formatting {
  readonly networks: NetworkIndex;
  readonly services: ListWriter<Service>;
  readonly servicesWithStatus: ListWriter<Service>;
  readonly tasks: ListWriter<Task>;
}

@Injectable()
export class Formats {
  private latest: Formatting | undefined;
  private readonly expiry = setTimeout(() => {
    this.latest = undefined;
  }, IDLE_MS).unref();

  /** Call it after reading the objects, so that it knows every network that they refer to. */
  async current(call: DockerCall, how: Freshness = { stale: true }): Promise<Formatting> {
    const networks = await listNetworks(call, how);
    this.expiry.refresh();
    if (this.latest === undefined || !isSameList(this.latest.networks.networks, networks)) {
      this.latest = {
        networks: new NetworkIndex(networks),
        services: new ListWriter(),
        servicesWithStatus: new ListWriter(),
        tasks: new ListWriter(),
      };
    }
    return this.latest;
  }
}
