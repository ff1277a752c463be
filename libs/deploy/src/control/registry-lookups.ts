import type { ImagesMethods, Service, ServiceSpec } from '@skep/contracts';
import { stackOfSpec } from '@skep/objects';
import type { RpcClient } from '@skep/ports';

/** A node takes 16 requests of the leader at a time. */
const LOOKUPS_RUNNING_MAX = 8;

type Images = Pick<RpcClient<ImagesMethods>, 'listImageNames' | 'resolveImage'>;

/** One deploy's questions to registries. Equal ones are asked once, and only a few at a time. */
export class RegistryLookups {
  private readonly answers = new Map<string, Promise<unknown>>();
  /** The last lookup of each queue. */
  private readonly queues: Promise<unknown>[] = [];

  once<T>(key: string, lookUp: () => Promise<T>): Promise<T> {
    if (!this.answers.has(key)) {
      const at = this.answers.size % LOOKUPS_RUNNING_MAX;
      const answer = (this.queues[at] ?? Promise.resolve()).then(lookUp, lookUp);
      this.queues[at] = answer;
      this.answers.set(key, answer);
    }
    return this.answers.get(key) as Promise<T>;
  }

  /** The client for one service. The leader's answer depends on its stack, and on the credentials stored with it. */
  clientFor(images: Images, spec: ServiceSpec, before: Service | undefined): Images {
    return {
      ...images,
      resolveImage: (request, options) => {
        const usesStored = request.credentials === undefined && before?.registryCredentials !== undefined;
        const key = JSON.stringify([stackOfSpec(spec), usesStored ? request : { ...request, serviceName: '' }]);
        return this.once(key, () => images.resolveImage(request, options));
      },
    };
  }
}
