import { type ClientHttp2Session, constants, type OutgoingHttpHeaders } from 'node:http2';
import { framed, messagesOf } from '@skep/adapter-docker/grpc-frames';
import { messageOf } from '@skep/base';
import { DockerError } from '@skep/docker-api';
import protobuf from 'protobufjs';
import { timeoutSignal } from '@skep/ports';
import { DOCKERFILE_BYTES_MAX } from './base-images.ts';

export const CONTROL_SOLVE = '/moby.buildkit.v1.Control/Solve';
export const CONTROL_PRUNE = '/moby.buildkit.v1.Control/Prune';
export const GATEWAY_SOLVE = '/moby.buildkit.v1.frontend.LLBBridge/Solve';
export const DIFF_COPY = '/moby.filesync.v1.FileSync/DiffCopy';

/** The fields of BuildKit's messages that the cluster reads. */
const MESSAGES = protobuf.parse(`
  syntax = "proto3";
  message Exporter { string type = 1; map<string, string> attrs = 2; }
  message Solve {
    string ref = 1; string type = 3; map<string, string> attrs = 4; string session = 5;
    map<string, string> options = 7; repeated string entitlements = 9; repeated Exporter exporters = 13;
    bool sessionExporter = 14;
  }
  message Solved { map<string, string> result = 1; }
  message GatewaySolve { map<string, string> options = 3; }
  message Stat { string path = 1; uint32 mode = 2; int64 size = 5; }
  message Packet { uint32 type = 1; Stat stat = 2; uint32 id = 3; bytes data = 4; }
`).root;

const PACKET = { stat: 0, request: 1, data: 2, finish: 3, error: 4 };
/** The bits of Go's os.FileMode that mark anything but a regular file. */
const MODE_TYPE_MASK = 0x8f280000;
/** The client sends the Dockerfile and its ignore file. More means that it has sent a whole directory. */
const FILES_MAX = 16;
const READ_DEADLINE_MS = 30_000;
/** Of the fields that are decoded. The definition of a build is larger, and is skipped. */
const DECODED_BYTES_MAX = 1024 * 1024;
const FIELDS_MAX = 10_000;
const NAMES_MAX = 1_000;
/** The fields of Solve that ask for no work: ref, session, options, cache and internal. */
const IDLE_FIELD_IDS = [1, 5, 7, 8, 11];

type Attributes = Readonly<Record<string, string>>;

interface Exporter {
  readonly type: string;
  readonly attrs: Attributes;
}

/** A build, as its client asks for it. */
export interface BuildRequest {
  readonly ref: string;
  readonly session: string;
  /** Of the Dockerfile frontend, such as `build-arg:NAME`. */
  readonly options: Attributes;
  /** The names that the result gets in the engine. */
  readonly names: readonly { readonly name: string; readonly isPushed: boolean }[];
  /** The names in all exporters, whatever their type. */
  readonly exportedNames: readonly string[];
  /** What it asks for beyond an ordinary build, such as `network.host`. */
  readonly privileges: readonly string[];
  /** It has no definition, frontend or exporter, so it does only what its client then asks of the gateway. */
  readonly isEmpty: boolean;
}

interface Solve extends Pick<BuildRequest, 'ref' | 'session' | 'options'>, Exporter {
  readonly exporters: readonly Exporter[];
  readonly entitlements: readonly string[];
  readonly sessionExporter: boolean;
}

export function decodeBuild(message: Buffer): BuildRequest {
  const fieldIds = scanFields('Solve', message);
  const { ref, session, options, exporters, entitlements, sessionExporter, ...single } = decode<Solve>(
    'Solve',
    message,
  );
  const listed = [...exporters, single].flatMap(({ attrs }) => attrs['name']?.split(',') ?? []);
  if (listed.length > NAMES_MAX) throw new DockerError(400, `The build has more than ${NAMES_MAX} names. Give fewer.`);
  const exportedNames = listed.filter(Boolean);
  const names = (exporters.length > 0 ? exporters : [single])
    .filter(({ type }) => type === 'moby' || type === 'image')
    .flatMap(({ attrs }) => {
      const isPushed = ['', '1', 'true'].includes(attrs['push']?.toLowerCase() ?? 'false');
      return (attrs['name'] ?? '').split(',').map((name) => ({ name: name.trim(), isPushed }));
    });
  const privileges = [
    ...entitlements,
    ...(options['cgroup-parent'] ? ['a cgroup parent'] : []),
    ...(sessionExporter ? ['exporters from its session'] : []),
  ];
  const isEmpty = [...fieldIds].every((id) => IDLE_FIELD_IDS.includes(id));
  return { ref, session, options, names: names.filter(({ name }) => name !== ''), exportedNames, privileges, isEmpty };
}

export function decodeFrontendOptions(message: Buffer): Attributes {
  scanFields('GatewaySolve', message);
  return decode<{ readonly options: Attributes }>('GatewaySolve', message).options;
}

/** Which of the two is the image's id depends on the engine's image store. */
export function decodeResultDigests(message: Buffer): readonly string[] {
  const { result } = decode<{ readonly result: Attributes }>('Solved', message);
  return [result['containerimage.digest'], result['containerimage.config.digest']].filter((id) => id !== undefined);
}

/**
 * Reads the Dockerfile from the client, with a copy of the engine's own request. Listening to the engine's transfer
 * would not do, because it skips a file that it has cached.
 */
export async function readDockerfiles(
  client: ClientHttp2Session,
  headers: OutgoingHttpHeaders,
): Promise<readonly string[]> {
  const call = client.request(headers, { endStream: false, signal: timeoutSignal(READ_DEADLINE_MS) });
  const send = (packet: object): void => void call.write(framedPacket(packet));
  const unread = new Map<number, Buffer>();
  const texts: string[] = [];
  let count = 0;
  let isListed = false;
  try {
    for await (const message of messagesOf(call.on('error', () => undefined))) {
      const { type, stat, id, data } = decode<Packet>('Packet', message);
      if (type === PACKET.finish) break;
      if (type === PACKET.stat && stat === null) isListed = true;
      else if (type === PACKET.stat && stat !== null) {
        if (mayBeDockerfile(stat) && count < FILES_MAX) {
          unread.set(count, Buffer.alloc(0));
          send({ type: PACKET.request, id: count });
        }
        count += 1;
      } else if (type === PACKET.data && unread.has(id)) {
        const content = Buffer.concat([unread.get(id) ?? Buffer.alloc(0), Buffer.from(data)]);
        if (content.length > DOCKERFILE_BYTES_MAX) break;
        unread.set(id, content);
        if (data.length === 0 && unread.delete(id)) texts.push(content.toString());
      }
      if (isListed && unread.size === 0) send({ type: PACKET.finish });
    }
  } catch {
    // The engine's own request fails in the same way, and BuildKit reports that better.
  } finally {
    call.close(constants.NGHTTP2_CANCEL);
  }
  return texts;
}

/**
 * Fails a file transfer with a reason. A gRPC status alone also cancels the transfer's context in the engine, and
 * BuildKit reports whichever of the two errors it sees first.
 */
export function transferFailure(error: unknown): Buffer {
  return framedPacket({ type: PACKET.error, data: Buffer.from(messageOf(error)) });
}

function framedPacket(packet: object): Buffer {
  return framed(MESSAGES.lookupType('Packet').encode(packet).finish());
}

interface Packet {
  readonly type: number;
  /** Null at the end of the list. */
  readonly stat: { readonly path: string; readonly mode: number; readonly size: unknown } | null;
  readonly id: number;
  readonly data: Uint8Array;
}

function mayBeDockerfile({ path, mode, size }: NonNullable<Packet['stat']>): boolean {
  return (mode & MODE_TYPE_MASK) === 0 && Number(size) <= DOCKERFILE_BYTES_MAX && !path.endsWith('.dockerignore');
}

/** The IDs of a message's fields. Refuses a large one, because decoding it would block the manager. */
function scanFields(type: string, message: Buffer): ReadonlySet<number> {
  const { fieldsById } = MESSAGES.lookupType(type);
  const reader = protobuf.Reader.create(message);
  const ids = new Set<number>();
  let [fields, decodedBytes] = [0, 0];
  try {
    for (; reader.pos < reader.len && fields <= FIELDS_MAX; fields += 1) {
      const [start, tag] = [reader.pos, reader.uint32()];
      reader.skipType(tag & 7);
      ids.add(tag >>> 3);
      if (tag >>> 3 in fieldsById) decodedBytes += reader.pos - start;
    }
  } catch (cause) {
    throw notProtobuf(type, cause);
  }
  if (fields <= FIELDS_MAX && decodedBytes <= DECODED_BYTES_MAX) return ids;
  throw new DockerError(
    400,
    `The build's options exceed ${FIELDS_MAX} entries or ${DECODED_BYTES_MAX} bytes. Give fewer.`,
  );
}

function notProtobuf(type: string, cause: unknown): DockerError {
  return new DockerError(400, `The BuildKit message ${type} is not valid protobuf.`, { cause });
}

function decode<T>(type: string, message: Buffer): T {
  try {
    return MESSAGES.lookupType(type).decode(message) as T;
  } catch (cause) {
    throw notProtobuf(type, cause);
  }
}
