import { globSync, readFileSync } from 'node:fs';
import path from 'node:path';
import { fileURLToPath } from 'node:url';
import protobuf from 'protobufjs';
import { anchor, code, page, prose, table } from './markdown.ts';

const INTRODUCTION = `The package is \`skep.v1\`, and its definitions are in \`proto/\`.
Managers serve it on port 2377 with mutual TLS, and on their local socket, both with server reflection and the standard
health service. Most clients need only [Control](#control) and [Logs](#logs). See also the
[conventions](#typesproto) for times, sizes and defaults, and
[who can call what](access-grpc.md).`;

/** Every service, message and enum, from the proto files and their comments. */
export function grpcPage(protoDirectory: string): string {
  const files = globSync('skep/v1/*.proto', { cwd: protoDirectory })
    .sort()
    .map((file) => path.join(protoDirectory, file));
  // protobufjs includes the files of google.protobuf.
  const wellKnown = path.dirname(fileURLToPath(import.meta.resolve('protobufjs/package.json')));
  const root = new protobuf.Root();
  root.resolvePath = (_origin, target) =>
    path.resolve(target.startsWith('google/') ? wellKnown : protoDirectory, target);
  root.loadSync(files, { keepCase: true, alternateCommentMode: true }).resolveAll();
  const declarations = (root.lookup('skep.v1') as protobuf.Namespace).nestedArray;
  const declaredIn = (file: string): protobuf.ReflectionObject[] =>
    declarations.filter(({ filename }) => filename === file);
  return page('gRPC API', 'proto/', [
    INTRODUCTION,
    table(
      ['File', 'Services'],
      files.map((file) => [
        link(path.basename(file)),
        declaredIn(file)
          .filter((object) => object instanceof protobuf.Service)
          .map(({ name }) => link(name))
          .join(', '),
      ]),
    ),
    ...files.flatMap((file) => [
      `## ${path.basename(file)}`,
      prose(leadingComment(readFileSync(file, 'utf8'))),
      ...declaredIn(file).flatMap(describe),
    ]),
  ]);
}

/** The comment at the top of a file, which protobufjs does not keep. */
function leadingComment(source: string): string {
  return (/^(?:\/\/.*\n)*/.exec(source)?.[0] ?? '').replace(/^\/\/ ?/gm, '').trim();
}

function describe(object: protobuf.ReflectionObject): readonly string[] {
  const heading = [`### ${object.name}`, commentOf(object)];
  if (object instanceof protobuf.Service) {
    const rows = object.methodsArray.map((method) => [
      code(method.name),
      `${method.requestStream === true ? 'stream of ' : ''}${link(method.requestType)}`,
      `${method.responseStream === true ? 'stream of ' : ''}${link(method.responseType)}`,
      commentOf(method),
    ]);
    return [...heading, table(['Method', 'Request', 'Response', 'Description'], rows)];
  }
  if (object instanceof protobuf.Enum) {
    const rows = Object.entries(object.values)
      .filter(([, number]) => number !== 0)
      .map(([name, number]) => [code(name), String(number), prose(object.comments[name] ?? '')]);
    return [...heading, table(['Value', 'Number', 'Description'], rows)];
  }
  if (object instanceof protobuf.Type) {
    const rows = object.fieldsArray.map((field) => [
      code(field.name),
      String(field.id),
      typeOf(field),
      commentOf(field),
    ]);
    return [...heading, table(['Field', 'Number', 'Type', 'Description'], rows) || 'No fields.'];
  }
  // What remains are the custom options.
  return heading;
}

function typeOf(field: protobuf.Field): string {
  const type = field.resolvedType === null ? field.type : link(field.resolvedType.name);
  if (field instanceof protobuf.MapField) return `map of ${field.keyType} to ${type}`;
  if (field.repeated) return `repeated ${type}`;
  if (field.options?.['(required)'] === true) return `required ${type}`;
  if (field.options?.['proto3_optional'] === true) return `optional ${type}`;
  return field.partOf === null ? type : `${type} (oneof ${code(field.partOf.name)})`;
}

function commentOf({ comment }: protobuf.ReflectionObject): string {
  return prose(comment ?? '');
}

function link(heading: string): string {
  return `[${heading}](#${anchor(heading)})`;
}
