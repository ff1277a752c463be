import type { Server, ServerDuplexStream, ServiceDefinition, UntypedServiceImplementation } from '@grpc/grpc-js';
import { mustExist } from '@skep/base';
import { descriptor } from '@skep/contracts';

const HEALTH = 'grpc.health.v1.Health';
const REFLECTION_PATHS = ['v1', 'v1alpha'].map((v) => `/grpc.reflection.${v}.ServerReflection/ServerReflectionInfo`);

/** gRPC's own services. They say only what is public, so anyone who can connect may call them. */
export interface StandardServices {
  addTo(server: Pick<Server, 'addService'>): void;
  /** Sets what grpc.health.v1.Health reports for the server and for each of its services. */
  readonly setServing: (isServing: boolean) => void;
}

interface ServedMethod {
  readonly definition: ServiceDefinition[string];
  readonly handler: (call: ServerDuplexStream<unknown, unknown>) => void;
}

/** Server reflection and health checking for the named services of the contract. */
export async function createStandardServices(serviceNames: readonly string[]): Promise<StandardServices> {
  const [loader, reflection, health, descriptors] = await Promise.all([
    import('@grpc/proto-loader').then(commonJs),
    import('@grpc/reflection').then(commonJs),
    import('grpc-health-check').then(commonJs),
    import('./file-descriptors.ts'),
  ]);
  const served = serviceNames.map((name) => `skep.v1.${name}`);
  const reflect = lazily(() => {
    const contract = loader.fromJSON(descriptor as Parameters<typeof loader.fromJSON>[0]);
    const types = descriptors.describeOnce([contract, loader.loadSync(health.protoPath)]);
    return methodsAddedBy(new reflection.ReflectionService(types, { services: [...served, HEALTH] }));
  });
  const checker = new health.HealthImplementation();
  let reported: boolean | undefined;
  return {
    addTo(server) {
      for (const path of REFLECTION_PATHS) addLazily(server, path, () => mustExist(reflect().get(path), path));
      checker.addToServer(server);
    },
    setServing(isServing) {
      if (isServing === reported) return;
      reported = isServing;
      for (const name of ['', ...served]) checker.setStatus(name, isServing ? 'SERVING' : 'NOT_SERVING');
    },
  };
}

/** Describing the contract takes time and memory, which only a server that is asked for it should spend. */
function addLazily(server: Pick<Server, 'addService'>, path: string, method: () => ServedMethod): void {
  const info: ServedMethod['definition'] = {
    path,
    requestStream: true,
    responseStream: true,
    requestSerialize: (value) => method().definition.requestSerialize(value),
    requestDeserialize: (bytes): unknown => method().definition.requestDeserialize(bytes),
    responseSerialize: (value) => method().definition.responseSerialize(value),
    responseDeserialize: (bytes): unknown => method().definition.responseDeserialize(bytes),
  };
  const handler: ServedMethod['handler'] = (call) => method().handler(call);
  server.addService({ info }, { info: handler });
}

function methodsAddedBy(service: { addToServer(server: Pick<Server, 'addService'>): void }): Map<string, ServedMethod> {
  const methods = new Map<string, ServedMethod>();
  service.addToServer({
    addService(definitions: ServiceDefinition, handlers: UntypedServiceImplementation) {
      for (const [name, definition] of Object.entries(definitions)) {
        methods.set(definition.path, { definition, handler: handlers[name] as ServedMethod['handler'] });
      }
    },
  });
  return methods;
}

function lazily<T>(create: () => T): () => T {
  let value: T | undefined;
  return () => (value ??= create());
}

/** In a bundle, a dynamically imported CommonJS module has its exports only under `default`. */
function commonJs<T extends object>(module: T): T {
  return 'default' in module ? (module.default as T) : module;
}
