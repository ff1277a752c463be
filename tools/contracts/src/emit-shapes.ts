import protobuf from 'protobufjs';
import { declarations, enumMembers, isOptional, isRequired, isUnion, kebab } from './names.ts';

/**
 * Tables for the conversion between contract values and protobuf: what the descriptor alone does not say. Fields it
 * explains well enough are not listed.
 */
export function emitShapes(root: protobuf.Root): string {
  const messages = declarations(root).filter((object) => object instanceof protobuf.Type);
  const services = declarations(root).filter((object) => object instanceof protobuf.Service);
  const enums = declarations(root).filter((object) => object instanceof protobuf.Enum);
  return [
    `import type { EnumTable, MessageShape, ServiceShape } from '../rpc.ts';\n\n`,
    `/** Enum name -> member -> name on the wire. */\n`,
    `export const enums = {\n${entries(enums, emitEnum)}} as const satisfies Readonly<Record<string, EnumTable>>;\n\n`,
    `/** Message name -> its fields that need converting, or its union members. */\n`,
    `export const messages: Readonly<Record<string, MessageShape>> = {\n${getters(messages, emitMessage)}};\n\n`,
    `/** Service name -> its methods. */\n`,
    `export const services: Readonly<Record<string, ServiceShape>> = {\n${entries(services, emitService)}};\n`,
  ].join('');
}

function entries<T extends { readonly name: string }>(objects: readonly T[], emit: (object: T) => string): string {
  return objects.map((object) => `  ${object.name}: ${emit(object)},\n`).join('');
}

/** V8 compiles a getter at its first use, so entries that a program never reads cost it no time or memory. */
export function getters<T extends { readonly name: string }>(
  objects: readonly T[],
  emit: (object: T) => string,
): string {
  return objects.map((object) => `  get ${object.name}() { return ${emit(object)} as const; },\n`).join('');
}

function emitEnum(type: protobuf.Enum): string {
  return JSON.stringify(Object.fromEntries(enumMembers(type).map(([wire, member]) => [member, wire])));
}

function emitMessage(type: protobuf.Type): string {
  if (isUnion(type)) {
    const union: Record<string, { readonly field: string; readonly message: string }> = {};
    for (const field of type.fieldsArray) {
      union[kebab(field.name)] = { field: field.name, message: field.resolvedType?.name ?? '' };
    }
    return JSON.stringify({ union });
  }
  const fields = type.fieldsArray.flatMap((field): object[] => {
    const holder = field.map ? 'map' : field.repeated ? 'list' : 'one';
    const base = { field: field.name, holder };
    if (field.resolvedType instanceof protobuf.Enum) {
      return [{ ...base, enum: field.resolvedType.name, required: holder === 'one' && !isOptional(field) }];
    }
    if (field.resolvedType instanceof protobuf.Type) {
      return [{ ...base, message: field.resolvedType.name, required: isRequired(field) }];
    }
    return isOptional(field) ? [{ ...base, optional: true }] : [];
  });
  return JSON.stringify({ fields });
}

function emitService(service: protobuf.Service): string {
  const served = (service.options?.['(served_as)'] as string | undefined) ?? `skep.v1.${service.name}`;
  const methods = service.methodsArray.map((method) => [
    method.name.charAt(0).toLowerCase() + method.name.slice(1),
    {
      path: `/${served}/${method.name}`,
      request: method.resolvedRequestType?.name,
      response: method.resolvedResponseType?.name,
      requestStream: method.requestStream === true,
      responseStream: method.responseStream === true,
    },
  ]);
  return JSON.stringify(Object.fromEntries(methods));
}
