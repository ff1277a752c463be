import path from 'node:path';
import protobuf from 'protobufjs';
import { declarations, enumMembers, isOptional, isRequired, isUnion, kebab } from './names.ts';

/** One module of types for each proto file, and an index: file name -> text. */
export function emitTypes(root: protobuf.Root, sources: readonly string[]): Map<string, string> {
  const output = new Map<string, string>();
  const index: string[] = [];
  for (const source of sources) {
    const module = path.basename(source, '.proto');
    const own = declarations(root).filter((object) => object.filename === source);
    const imports = new Map<string, Set<string>>();
    const body = own.map((object) => emitDeclaration(object, module, imports)).join('\n');
    if (own.length === 0) continue;
    output.set(`${module}.ts`, `${emitImports(imports)}${body}`);
    const names = own.map(exportedName).sort();
    index.push(`export type {\n${names.map((name) => `  ${name},\n`).join('')}} from './${module}.ts';\n`);
  }
  output.set('types-index.ts', index.join(''));
  return output;
}

function exportedName(object: protobuf.ReflectionObject): string {
  return object instanceof protobuf.Service ? `${object.name}Methods` : object.name;
}

function emitImports(imports: ReadonlyMap<string, ReadonlySet<string>>): string {
  const lines = [...imports]
    .sort(([a], [b]) => (a < b ? -1 : 1))
    .map(([from, names]) => `import type { ${[...names].sort().join(', ')} } from '${from}';\n`);
  return lines.length > 0 ? `${lines.join('')}\n` : '';
}

function emitDeclaration(object: protobuf.ReflectionObject, module: string, imports: Map<string, Set<string>>): string {
  const doc = comment(object.comment, '');
  if (object instanceof protobuf.Enum) {
    const members = enumMembers(object).map(([wire, member]) => {
      const note = object.comments[wire];
      return `${note ? comment(note, '  ') : ''}  | '${member}'`;
    });
    return `${doc}export type ${object.name} =\n${members.join('\n')};\n`;
  }
  if (object instanceof protobuf.Type) return doc + emitMessage(object, module, imports);
  if (object instanceof protobuf.Service) return doc + emitService(object, module, imports);
  throw new Error(`${object.fullName}: neither message, enum nor service`);
}

function emitMessage(type: protobuf.Type, module: string, imports: Map<string, Set<string>>): string {
  if (isUnion(type)) {
    const members = type.fieldsArray.map((field) => {
      const name = reference(field.resolvedType, module, imports);
      return `${comment(field.comment, '  ')}  | ({ readonly kind: '${kebab(field.name)}' } & ${name})`;
    });
    return `export type ${type.name} =\n${members.join('\n')};\n`;
  }
  if (type.fieldsArray.length === 0) return `export type ${type.name} = Readonly<Record<never, never>>;\n`;
  const fields = type.fieldsArray.map((field) => {
    const single = field.resolvedType instanceof protobuf.Type && !field.repeated && !field.map;
    const absent = isOptional(field) || (single && !isRequired(field));
    return (
      `${comment(field.comment, '  ')}  readonly ${field.name}${absent ? '?' : ''}: ` +
      `${fieldType(field, module, imports)};`
    );
  });
  return `export interface ${type.name} {\n${fields.join('\n')}\n}\n`;
}

function emitService(service: protobuf.Service, module: string, imports: Map<string, Set<string>>): string {
  note(imports, '../rpc.ts', 'Rpc');
  const methods = service.methodsArray.map((method) => {
    const request = reference(method.resolvedRequestType, module, imports);
    const response = reference(method.resolvedResponseType, module, imports);
    const shape = `${method.requestStream ? 'stream' : 'one'}-${method.responseStream ? 'stream' : 'one'}`;
    const name = method.name.charAt(0).toLowerCase() + method.name.slice(1);
    return `${comment(method.comment, '  ')}  readonly ${name}: Rpc<'${shape}', ${request}, ${response}>;`;
  });
  return `export interface ${service.name}Methods {\n${methods.join('\n')}\n}\n`;
}

const SCALARS: Readonly<Record<string, string>> = {
  string: 'string',
  bool: 'boolean',
  bytes: 'Uint8Array',
  double: 'number',
  int32: 'number',
  int64: 'number',
  uint32: 'number',
  uint64: 'number',
};

function fieldType(field: protobuf.Field, module: string, imports: Map<string, Set<string>>): string {
  const single = field.resolvedType === null ? SCALARS[field.type] : reference(field.resolvedType, module, imports);
  if (single === undefined) throw new Error(`${field.fullName}: type ${field.type} is not used in this contract`);
  if (field.map) return `Readonly<Record<string, ${single}>>`;
  return field.repeated ? `readonly ${single}[]` : single;
}

function reference(type: protobuf.ReflectionObject | null, module: string, imports: Map<string, Set<string>>): string {
  if (type === null) throw new Error(`unresolved type in ${module}`);
  const home = path.basename(type.filename ?? '', '.proto');
  if (home !== module) note(imports, `./${home}.ts`, type.name);
  return type.name;
}

function note(imports: Map<string, Set<string>>, from: string, name: string): void {
  const names = imports.get(from) ?? new Set();
  imports.set(from, names.add(name));
}

function comment(text: string | null, indent: string): string {
  if (!text) return '';
  const lines = text.split('\n');
  if (lines.length === 1) return `${indent}/** ${lines[0]} */\n`;
  return `${indent}/**\n${lines.map((line) => `${indent} * ${line}`.trimEnd()).join('\n')}\n${indent} */\n`;
}
