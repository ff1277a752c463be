// For a program that runs its calls once without a server, so that V8 has compiled their code.
import type { ExchangeRequest } from '@skep/contracts';
import { CallsListener } from './calls-listener.ts';
import { compileCodecs, decode, encode } from './codec.ts';
import { callsSocketBeside, prepareSocket } from './unix-socket.ts';

/** Answers every call of a LocalChannel to `socketPath` with an empty message, until `rehearse` has ended. */
export async function withEmptyAnswers(socketPath: string, rehearse: () => Promise<void>): Promise<void> {
  const listener = new CallsListener(await prepareSocket(callsSocketBeside(socketPath)), (stream) => {
    stream.on('data', (bytes: Buffer) => {
      const { calls } = decode('ExchangeRequest', bytes) as ExchangeRequest;
      const answers = calls.map(({ id }) => ({ id, response: new Uint8Array(0) }));
      stream.write(encode('ExchangeResponse', { answers }));
    });
  });
  await listener.listen();
  await rehearse().finally(() => Promise.all([listener.drain(), listener.close()]));
}

export { compileCodecs };
