/** What the source of a codec needs to know of a field. */
export interface FieldPlan {
  /** Its number on the wire. */
  readonly id: number;
  readonly name: string;
  /** `Message.field`, for errors. */
  readonly where: string;
  readonly holder: 'one' | 'list' | 'map';
  readonly form: 'scalar' | 'enum' | 'message';
  readonly type: string;
  /** Of a field that holds one: whether it may be absent, must be there, or has its default when it is not sent. */
  readonly presence: 'implicit' | 'optional' | 'required';
  /** The field's type, for error messages. */
  readonly expected: string;
  /** Of a list of messages that is written with SharedRuns. */
  readonly isInRuns?: boolean;
}

type ScalarType = 'string' | 'bytes' | 'bool' | 'double' | 'int32' | 'uint32' | 'int64' | 'uint64';

interface Scalar {
  /** https://protobuf.dev/programming-guides/encoding/#structure */
  readonly wireType: 0 | 1 | 2;
  readonly fallback: string;
  /** Statement that writes `v` behind its tag; `where` is a literal, for errors. */
  readonly write: (where: string) => string;
  /** Expression that reads a value; `limit` is the end of what may be read. */
  readonly read: (message: string, limit: string) => string;
  readonly range?: { readonly low: number; readonly high: number };
}

const unsigned = {
  wireType: 0,
  fallback: '0',
  write: () => 'w.writeVarint(v);',
  read: () => 'r.readVarint()',
} as const;
const signed = { ...unsigned, read: () => 'r.readVarint(true)' } as const;

const SCALARS: Readonly<Record<ScalarType, Scalar>> = {
  string: {
    wireType: 2,
    fallback: "''",
    write: (where) => `runtime.writeText(w, v, ${where});`,
    read: (message, limit) => `runtime.text(r, ${limit}, ${message})`,
  },
  bytes: {
    wireType: 2,
    fallback: 'new Uint8Array(0)',
    write: () => 'w.writeBytes(v);',
    read: (message, limit) => `runtime.bytes(r, ${limit}, ${message})`,
  },
  bool: {
    wireType: 0,
    fallback: 'false',
    write: () => 'w.writeVarint(v ? 1 : 0);',
    read: () => 'r.readVarint() !== 0',
  },
  double: { wireType: 1, fallback: '0', write: () => 'w.writeDouble(v);', read: () => 'r.readDouble()' },
  int32: { ...signed, range: { low: -(2 ** 31), high: 2 ** 31 - 1 } },
  uint32: { ...unsigned, range: { low: 0, high: 2 ** 32 - 1 } },
  int64: { ...signed, range: { low: Number.MIN_SAFE_INTEGER, high: Number.MAX_SAFE_INTEGER } },
  uint64: { ...unsigned, range: { low: 0, high: Number.MAX_SAFE_INTEGER } },
};

export const scalarTypes: ReadonlySet<string> = new Set(Object.keys(SCALARS));

/** Of a message whose fields stand side by side. */
export function generateFields(message: string, fields: readonly FieldPlan[]): string {
  const always = fields.filter((field) => field.holder !== 'one' || field.presence !== 'optional');
  const sometimes = fields.filter((field) => !always.includes(field));
  const name = JSON.stringify(message);
  return `
${fields.map((field, i) => entryWriter(field, i)).join('')}
return {
  write(value, w) {
    if (typeof value !== 'object' || value === null) throw runtime.notObject(value, ${name});
    let v;
    ${fields.map((field, i) => writeField(field, i)).join('\n    ')}
  },
  read(r, end) {
    ${fields.map((_, i) => `let f${i};`).join(' ')}
    while (r.pos < end) {
      const tag = r.readVarint();
      switch (tag) {
        ${fields.map((field, i) => readCases(message, field, i)).join('\n        ')}
        default: runtime.skip(r, tag, ${name});
      }
    }
    if (r.pos !== end) throw runtime.malformed(r, ${name});
    ${fields.map((field, i) => refuseMissing(field, i)).join('')}
    const value = { ${always.map((field) => `${field.name}: ${valueOf(field, fields.indexOf(field))}`).join(', ')} };
    ${sometimes.map((field) => setIfPresent(field.name, fields.indexOf(field))).join('\n    ')}
    return value;
  },
};`;
}

/** Of a message that stands for a union: one member is set, and the value is its fields beside its `kind`. */
export function generateUnion(message: string, kinds: readonly string[], members: readonly FieldPlan[]): string {
  const name = JSON.stringify(message);
  const wanted = JSON.stringify(`one of ${kinds.join(', ')}`);
  return `
return {
  write(value, w) {
    if (typeof value !== 'object' || value === null) throw runtime.notObject(value, ${name});
    switch (value.kind) {
      ${members
        .map(
          (member, i) =>
            `case ${JSON.stringify(kinds[i])}: w.writeVarint(${tagOf(member)}); ` +
            `w.writeRawMessage(nested[${i}].write, value); return;`,
        )
        .join('\n      ')}
      default: throw runtime.notMember(value.kind, ${JSON.stringify(`${message}.kind`)}, ${wanted});
    }
  },
  read(r, end) {
    let kind, member;
    while (r.pos < end) {
      const tag = r.readVarint();
      switch (tag) {
        ${members
          .map(
            (member, i) =>
              `case ${tagOf(member)}: kind = ${JSON.stringify(kinds[i])}; ` +
              `member = ${readOne(message, member, i, 'end')}; break;`,
          )
          .join('\n        ')}
        default: runtime.skip(r, tag, ${name});
      }
    }
    if (r.pos !== end) throw runtime.malformed(r, ${name});
    if (kind === undefined) throw runtime.emptyUnion(${name}, ${JSON.stringify(kinds.join(', '))});
    return { kind, ...member };
  },
};`;
}

function wireTypeOf(field: FieldPlan): number {
  if (field.form === 'message') return 2;
  return field.form === 'enum' ? 0 : SCALARS[field.type as ScalarType].wireType;
}

function tagOf(field: FieldPlan): number {
  return field.id * 8 + (field.holder === 'map' ? 2 : wireTypeOf(field));
}

/** Numbers, which a list may hold packed: all of them behind one tag. */
function isPackable(field: FieldPlan): boolean {
  return wireTypeOf(field) !== 2;
}

// --- writing ---

function writeField(field: FieldPlan, i: number): string {
  const access = `v = value.${field.name};`;
  const there = 'v !== undefined && v !== null';
  const where = JSON.stringify(field.where);
  if (field.holder === 'list') {
    const one = `v = item; ${writeSingle(field, i)}`;
    const each =
      field.isInRuns === true
        ? `runs[${i}].write(list, w, (item) => { ${one} });`
        : `for (const item of list) { ${one} }`;
    return (
      `${access} if (${there}) { if (!Array.isArray(v)) throw runtime.notList(v, ` +
      `${where}); const list = v; ${each} }`
    );
  }
  if (field.holder === 'map') {
    const refuse = `if (typeof v !== 'object') throw runtime.notObject(v, ${where});`;
    const each =
      `for (const entry of Object.entries(v)) { w.writeVarint(${tagOf(field)}); ` +
      `w.writeRawMessage(writeEntry${i}, entry); }`;
    return `${access} if (${there}) { ${refuse} ${each} }`;
  }
  const otherwise =
    field.presence === 'required' ? ` else throw runtime.missing(${where}, ${JSON.stringify(field.expected)});` : '';
  return `${access} if (${there}) { ${writeSingle(field, i, field.presence === 'implicit')} }${otherwise}`;
}

/** Writes `v` behind its tag; with `sparing`, only when it is not the default. */
function writeSingle(field: FieldPlan, i: number, sparing = false): string {
  const tag = `w.writeVarint(${tagOf({ ...field, holder: 'one' })});`;
  if (field.form !== 'scalar') return `${tag} ${writeBody(field, i)}`;
  const scalar = SCALARS[field.type as ScalarType];
  const checked = checkRange(field, scalar);
  const isDefault = field.type === 'bytes' ? 'v.length === 0' : `v === ${scalar.fallback}`;
  return `${checked}${sparing ? `if (!(${isDefault})) ` : ''}{ ${tag} ${scalar.write(JSON.stringify(field.where))} }`;
}

/** Writes `v`, an enum's member or a message, without a tag. */
function writeBody(field: FieldPlan, i: number): string {
  if (field.form === 'message') return `w.writeRawMessage(nested[${i}].write, v);`;
  const refuse = `throw runtime.notMember(v, ${JSON.stringify(field.where)}, ${JSON.stringify(field.expected)})`;
  return `{ const number = tables[${i}].numbers.get(v); if (number === undefined) ${refuse}; w.writeVarint(number); }`;
}

function checkRange(field: FieldPlan, scalar: Scalar): string {
  if (scalar.range === undefined) return '';
  const { low, high } = scalar.range;
  const fits = `typeof v === 'number' && Number.isInteger(v) && v >= ${low} && v <= ${high}`;
  return `if (!(${fits})) throw runtime.notInteger(v, ${JSON.stringify(field.where)}, ${low}, ${high}); `;
}

/** An entry of a map is a message of its key (field 1) and its value (field 2). */
function entryWriter(field: FieldPlan, i: number): string {
  if (field.holder !== 'map') return '';
  const value = writeSingle({ ...field, id: 2, holder: 'one' }, i);
  return (
    `function writeEntry${i}(entry, w) { let v = entry[0]; w.writeVarint(10); runtime.writeText(w, v, ` +
    `${JSON.stringify(field.where)}); v = entry[1]; ${value} }\n`
  );
}

// --- reading ---

function readCases(message: string, field: FieldPlan, i: number): string {
  const name = JSON.stringify(message);
  const count =
    field.holder === 'map' || field.form === 'message' ? `runtime.countEntry(r, ${JSON.stringify(field.where)});` : '';
  if (field.holder === 'map') return `case ${tagOf(field)}: { ${count} ${readEntry(message, field, i)} break; }`;
  if (field.holder === 'one') return `case ${tagOf(field)}: f${i} = ${readOne(message, field, i, 'end')}; break;`;
  const unpacked = `case ${tagOf(field)}: ${count} (f${i} ??= []).push(${readOne(message, field, i, 'end')}); break;`;
  if (!isPackable(field)) return unpacked;
  const each = `while (r.pos < stop) f${i}.push(${readOne(message, field, i, 'stop')});`;
  const stop = `const stop = runtime.endOf(r, end, ${name});`;
  const packed = `case ${field.id * 8 + 2}: { ${stop} f${i} ??= []; ${each} break; }`;
  return `${unpacked}\n        ${packed}`;
}

/** Expression that reads one value of the field. */
function readOne(message: string, field: FieldPlan, i: number, limit: string): string {
  const name = JSON.stringify(message);
  if (field.form === 'message') return `nested[${i}].read(r, runtime.endOf(r, ${limit}, ${name}))`;
  if (field.form === 'enum') {
    return (
      `runtime.member(tables[${i}], r.readVarint(), ${JSON.stringify(field.where)}, ` +
      `${JSON.stringify(field.expected)})`
    );
  }
  const scalar = SCALARS[field.type as ScalarType];
  const value = scalar.read(name, limit);
  if (scalar.range === undefined) return value;
  return `runtime.integer(${value}, ${JSON.stringify(field.where)}, ${scalar.range.low}, ${scalar.range.high})`;
}

function readEntry(message: string, field: FieldPlan, i: number): string {
  const name = JSON.stringify(message);
  const fallback = field.form === 'scalar' ? SCALARS[field.type as ScalarType].fallback : 'undefined';
  const single: FieldPlan = { ...field, id: 2, holder: 'one' };
  return [
    `const stop = runtime.endOf(r, end, ${name}); let key = '', item = ${fallback};`,
    `while (r.pos < stop) { const part = r.readVarint();`,
    `if (part === 10) key = runtime.text(r, stop, ${name});`,
    `else if (part === ${tagOf(single)}) item = ${readOne(message, single, i, 'stop')};`,
    `else runtime.skip(r, part, ${name}); }`,
    `if (r.pos !== stop || item === undefined) throw runtime.malformed(r, ${name});`,
    `runtime.setEntry(f${i} ??= {}, key, item);`,
  ].join(' ');
}

function refuseMissing(field: FieldPlan, i: number): string {
  if (field.holder !== 'one' || field.presence !== 'required') return '';
  const refuse = `throw runtime.missing(${JSON.stringify(field.where)}, ${JSON.stringify(field.expected)})`;
  return `if (f${i} === undefined) ${refuse};\n    `;
}

/** What an always present field has when it was sent, or its default. */
function valueOf(field: FieldPlan, i: number): string {
  if (field.holder === 'list') return `f${i} ?? []`;
  if (field.holder === 'map') return `f${i} ?? {}`;
  if (field.presence === 'required') return `f${i}`;
  return `f${i} ?? ${SCALARS[field.type as ScalarType].fallback}`;
}

function setIfPresent(name: string, i: number): string {
  return `if (f${i} !== undefined) value.${name} = f${i};`;
}
