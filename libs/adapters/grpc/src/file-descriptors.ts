import type { MessageTypeDefinition, PackageDefinition } from '@grpc/proto-loader';
import descriptors, { type IDescriptorProto, type IFileDescriptorProto } from 'protobufjs/ext/descriptor/index.js';

/**
 * The files of these packages for the reflection service. proto-loader lists all files with every type, and the service
 * would decode each list, so one type stands for its package.
 */
export function describeOnce(packages: readonly PackageDefinition[]): PackageDefinition {
  const entries = packages.map((types, index) => {
    const type = Object.values(types).find((one) => 'format' in one) as MessageTypeDefinition<object, object>;
    return [String(index), { ...type, fileDescriptorProtos: type.fileDescriptorProtos.map(asProtocWritesIt) }];
  });
  return Object.fromEntries(entries) as PackageDefinition;
}

function asProtocWritesIt(bytes: Buffer): Buffer {
  const file = descriptors.FileDescriptorProto.decode(bytes) as IFileDescriptorProto;
  for (const message of file.messageType ?? []) correct(message);
  return Buffer.from(descriptors.FileDescriptorProto.encode(file).finish());
}

/**
 * Go clients reject what protobufjs writes: map entries without their suffix, and reserved ranges with an inclusive
 * end. It also names fields in camel case.
 */
function correct(message: IDescriptorProto): void {
  for (const range of message.reservedRange ?? []) range.end = (range.end ?? 0) + 1;
  for (const field of message.field ?? []) {
    const entry = message.nestedType?.find(
      ({ name, options }) => options?.mapEntry === true && name === field.typeName,
    );
    if (entry !== undefined) entry.name = field.typeName = `${entry.name}Entry`;
    const name = field.name ?? '';
    field.jsonName = name;
    field.name = name.replace(/[A-Z]/g, (letter) => `_${letter.toLowerCase()}`);
  }
}
