// Calls every RPC of a manager with the smallest request, and prints how each call ended, as JSON.
// Usage: node call-every-rpc.ts ADDRESS [CREDENTIALS_JSON]
import { type ChannelCredentials, NodeCredentials, type NodeIdentity, RpcChannel } from '@skep/adapter-grpc';
import { services } from '@skep/contracts';
import { RpcError } from '@skep/ports';
import { smallestMessage } from '@skep/testing';

/** A stream that is still open after this long was admitted. */
const STREAM_WAIT_MS = 1_500;

type Method = (...parameters: unknown[]) => unknown;
type Shape = (typeof services)[string][string];

async function outcomeOf(method: Method, shape: Shape): Promise<string> {
  const options = { deadlineMs: 20_000 };
  const streaming = { signal: AbortSignal.timeout(STREAM_WAIT_MS) };
  try {
    if (shape.requestStream) {
      const stream = method(streaming) as { end(): Promise<unknown>; responses: AsyncIterable<unknown> };
      await (shape.responseStream ? stream.responses[Symbol.asyncIterator]().next() : stream.end());
    } else if (shape.responseStream) {
      const responses = method(smallestMessage(shape.request), streaming) as AsyncIterable<unknown>;
      await responses[Symbol.asyncIterator]().next();
    } else await method(smallestMessage(shape.request), options);
    return 'ok';
  } catch (error) {
    if (error instanceof RpcError) return `${error.code}: ${error.message}`;
    throw error;
  }
}

const [address = '', json] = process.argv.slice(2);
const given = json === undefined ? undefined : (JSON.parse(json) as ChannelCredentials | NodeIdentity);
const credentials = given === undefined || 'kind' in given ? given : new NodeCredentials(given as NodeIdentity);
const channel = new RpcChannel({ address, ...(credentials && { credentials }) });
// An idle channel does not keep the process alive.
setInterval(() => undefined, STREAM_WAIT_MS);
await channel.whenReady({ deadlineMs: 30_000 });
// Calls only carries other RPCs, and volume plugins serve the CSI services.
const served = Object.entries(services).filter(([service]) => service !== 'Calls' && !service.startsWith('Csi'));
const outcomes = served.flatMap(([service, shapes]) =>
  Object.entries(shapes).map(async ([name, shape]) => {
    const method = (channel.client(service) as Record<string, Method>)[name] as Method;
    return [shape.path.replace('/skep.v1.', '').replace('/', '.'), await outcomeOf(method, shape)];
  }),
);
process.stdout.write(JSON.stringify(Object.fromEntries(await Promise.all(outcomes))), () => process.exit(0));
