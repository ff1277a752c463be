import { createInterface } from 'node:readline';
import type { Readable } from 'node:stream';
import { decodeMessage } from './buildkit-messages.ts';

/** A line of the engine's build output. BuildKit's progress is a Trace in base64. */
interface BuildMessage {
  readonly id?: string;
  readonly stream?: string;
  readonly error?: string;
  readonly aux?: string | { readonly ID?: string };
}

interface Trace {
  readonly steps: readonly {
    readonly digest: string;
    readonly name: string;
    readonly cached: boolean;
    readonly started: object | null;
  }[];
  readonly outputs: readonly { readonly data: Uint8Array }[];
}

/** Prints the progress of either builder, and returns the image's ID. Throws the build's error. */
export async function followBuild(input: Readable, print: (line: string) => void): Promise<string> {
  const printText = (text: string): void => {
    for (const line of text.split('\n')) if (line.trim() !== '') print(line.trimEnd());
  };
  const shown = new Set<string>();
  let imageId: string | undefined;
  for await (const line of createInterface({ input })) {
    if (!line.startsWith('{')) continue;
    const { id, stream = '', error, aux } = JSON.parse(line) as BuildMessage;
    if (error !== undefined) throw new Error(error);
    printText(stream);
    if (typeof aux !== 'string') imageId = aux?.ID ?? imageId;
    else if (id === 'moby.buildkit.trace') {
      const { steps, outputs } = decodeMessage<Trace>('Trace', Buffer.from(aux, 'base64'));
      for (const { digest, name, cached, started } of steps) {
        if (started === null || shown.has(digest)) continue;
        shown.add(digest);
        printText(cached ? `${name} (cached)` : name);
      }
      for (const { data } of outputs) printText(Buffer.from(data).toString());
    }
  }
  if (imageId === undefined) throw new Error('the engine reported no image.');
  return imageId;
}
