import { encode } from '@skep/adapter-grpc';
import type { ControlMethods, Service, ServiceSpec } from '@skep/contracts';
import { emptyServiceSpec } from '@skep/objects';
import type { RpcClient } from '@skep/ports';
import { eventually } from '@skep/testing';

const DEADLINE_MS = 10_000;
/** Brings a specification to the size of one that somebody wrote with care. */
const FILLING = 'x'.repeat(500);

/** Clients that write and read services. Each has a service of its own, so that no write loses a race. */
export class ServiceWriter {
  readonly #control: RpcClient<ControlMethods>;
  readonly #services: Service[];
  #writes = 0;

  constructor(control: RpcClient<ControlMethods>, services: Service[] = []) {
    this.#control = control;
    this.#services = services;
  }

  /** The same clients and services, with calls that go another way. */
  over(control: RpcClient<ControlMethods>): ServiceWriter {
    return new ServiceWriter(control, this.#services);
  }

  /** What one write carries. */
  get sizeBytes(): number {
    return encode('ServiceSpec', specOf('bench-0', 0)).length;
  }

  async prepare(count: number): Promise<void> {
    while (this.#services.length < count) {
      const spec = specOf(`bench-${this.#services.length}`, 0);
      const { service } = await this.#control.createService({ spec }, { deadlineMs: DEADLINE_MS });
      this.#services.push(await this.#allocated(service.id));
    }
  }

  /** The service once the allocator has written its part, so that the first write does not race with that. */
  async #allocated(id: string): Promise<Service> {
    return await eventually(
      async () => {
        const { service } = await this.#control.getService({ reference: id }, { deadlineMs: DEADLINE_MS });
        if (service.endpoint.virtualIps.length === 0) throw new Error('no virtual IP yet');
        return service;
      },
      { timeoutMs: DEADLINE_MS, what: 'the service has a virtual IP' },
    );
  }

  async write(client: number): Promise<void> {
    const current = this.#serviceOf(client);
    this.#writes += 1;
    const spec = specOf(current.spec.annotations.name, this.#writes);
    const request = { serviceId: current.id, versionIndex: current.meta.versionIndex, spec };
    const { service } = await this.#control.updateService(request, { deadlineMs: DEADLINE_MS });
    this.#services[client] = service;
  }

  async read(client: number): Promise<void> {
    await this.#control.getService({ reference: this.#serviceOf(client).id }, { deadlineMs: DEADLINE_MS });
  }

  #serviceOf(client: number): Service {
    const service = this.#services[client];
    if (service === undefined) throw new Error(`client ${client} has no service`);
    return service;
  }
}

function specOf(name: string, write: number): ServiceSpec {
  const spec = emptyServiceSpec(name, 'skep/web:1');
  return {
    ...spec,
    annotations: { name, labels: { write: String(write), filling: FILLING } },
    mode: { kind: 'replicated', replicas: 0 },
  };
}
