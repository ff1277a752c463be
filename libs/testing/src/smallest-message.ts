import { mustExist } from '@skep/base';
import { enums, messages } from '@skep/contracts';

/** A message of the contract with its required fields only. */
export function smallestMessage(name: string): object {
  const shape = messages[name] ?? { fields: [] };
  if ('union' in shape) {
    const [kind, { message }] = mustExist(Object.entries(shape.union)[0], name);
    return { kind, ...smallestMessage(message) };
  }
  return Object.fromEntries(
    shape.fields.flatMap((field) => {
      if ('optional' in field || !field.required || field.holder !== 'one') return [];
      const members = 'enum' in field ? (enums as Record<string, object>)[field.enum] : undefined;
      return [[field.field, 'message' in field ? smallestMessage(field.message) : Object.keys(members ?? {})[0]]];
    }),
  );
}
