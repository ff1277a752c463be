import { ByteStream, NO_BYTES } from '@skep/adapter-grpc';
import type { DialDockerApiRequest, DialDockerApiResponse, DockerApiMethods, TaskApiMethods } from '@skep/contracts';
import { asksForApiSocket } from '@skep/objects';
import { type CallContext, RpcError, type RpcHandlers, type StreamOutput } from '@skep/ports';
import type { ActiveCluster } from '../docker/backend.ts';
import type { DockerServer } from '../docker/docker-server.ts';
import { destroyOnAbort } from '../../engines/pool/tunnel-broker.ts';

type Server = () => Pick<DockerServer, 'accept'>;

/** The use case behind DockerApi.DialDockerApi. */
export function dockerApiDialer(server: Server): RpcHandlers<DockerApiMethods>['dialDockerApi'] {
  return (requests, context, out) => serveConnection(server, requests[Symbol.asyncIterator](), context, out);
}

/** A worker speaks for its own tasks only, and only for those that ask for the socket. */
export function taskApiHandlers(
  { guard, store }: Pick<ActiveCluster, 'guard' | 'store'>,
  server: Server,
): RpcHandlers<TaskApiMethods> {
  return {
    dialTaskApi: async (requests, context, out) => {
      const input = requests[Symbol.asyncIterator]();
      const first = await input.next();
      if (first.done === true || !first.value.taskId || first.value.data.length > 0 || first.value.end) {
        throw new RpcError('invalid-argument', 'The first request must name the task and contain nothing else.');
      }
      const { taskId } = first.value;
      const { caller } = context;
      const asTask: CallContext = { ...context, caller: { kind: 'task', taskId } };
      await guard.authenticate(asTask);
      const task = store.view.get('task', taskId);
      if (caller.kind === 'certificate' && task?.nodeId === caller.nodeId && asksForApiSocket(task.spec.container)) {
        return serveConnection(server, input, asTask, out);
      }
      throw new RpcError('permission-denied', `Task ${taskId} is not on this node, or does not ask for an API socket.`);
    },
  };
}

async function serveConnection(
  server: Server,
  input: AsyncIterator<DialDockerApiRequest>,
  context: CallContext,
  out: StreamOutput<DialDockerApiResponse>,
): Promise<void> {
  await out.write({ data: NO_BYTES, end: false });
  const stream = new ByteStream({ input, write: (chunk) => out.write(chunk) });
  const closed = new Promise((resolve) => stream.once('close', resolve));
  server().accept(stream, context);
  destroyOnAbort(stream, context.signal);
  await closed;
}
