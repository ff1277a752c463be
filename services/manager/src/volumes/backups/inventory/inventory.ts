// What a dump contains, in terms that do not depend on the order of its rows or on the version of its tool.

export type DumpFormat = 'postgres' | 'mysql' | 'sqlite' | 'mongo';

/** Bounds the leader's memory. A dump with more names is compared by its size. */
const NAMES_MAX = 100_000;
/** A smaller difference can come from dates, padding or compression. */
const SIZE_TOLERANCE = 0.05;
/** Restore commands often leave out the other kinds, such as comments. */
const POSTGRES_KINDS: Readonly<Record<string, string>> = {
  TABLE: 'table',
  VIEW: 'view',
  'MATERIALIZED VIEW': 'materialized view',
  SEQUENCE: 'sequence',
  INDEX: 'index',
  CONSTRAINT: 'constraint',
  'FK CONSTRAINT': 'foreign key',
  TRIGGER: 'trigger',
  RULE: 'rule',
  POLICY: 'policy',
  'ROW SECURITY': 'row security of',
  FUNCTION: 'function',
  PROCEDURE: 'procedure',
};

const GRANTEE = /^GRANT .* TO "?([^\s";]+)/gm;
/** No role, or a built-in one. */
const NO_ROLE = /^(-|PUBLIC|pg_.*|)$/;

/** Reads one family of formats into an inventory. */
export interface FormatReader {
  read(chunk: Buffer): void;
  /** Resolves when all that it has read is counted. */
  settle?(): Promise<void>;
  destroy?(): void;
}

/** Objects of the same name in several databases are counted together. */
export class Inventory {
  /** Undefined if only the size is known. */
  format: DumpFormat | undefined;
  /** After decompression. */
  sizeBytes = 0;
  /** The MySQL accounts that its objects run as, unless it contains the accounts. */
  readonly definers = new Set<string>();
  /** The PostgreSQL roles that own an object or have a privilege. */
  readonly roles = new Set<string>();
  private readonly objects = new Map<string, number>();
  private readonly rows = new Map<string, number>();

  addObject(kind: string, name: string): void {
    this.add(this.objects, `${kind} ${name}`, 1);
  }

  /** `type` is that of an entry in pg_dump's table of contents. */
  addPostgresObject(type: string, name: string, owner: string): void {
    if (!Object.hasOwn(POSTGRES_KINDS, type)) return;
    this.addObject(POSTGRES_KINDS[type] ?? '', name);
    this.addRole(owner);
  }

  addLargeObject(): void {
    this.addRows('pg_largeobject_metadata', 1);
  }

  addGrants(statements: string): void {
    for (const [, role = ''] of statements.matchAll(GRANTEE)) this.addRole(role);
  }

  addRows(table: string, count: number): void {
    this.add(this.rows, table, count);
  }

  addDefiner(account: string): void {
    if (this.definers.size < NAMES_MAX) this.definers.add(account);
  }

  get hasRows(): boolean {
    return [...this.rows.values()].some((count) => count > 0);
  }

  /** Whether `missingFrom` compares more than sizes. */
  isItemizedLike(other: Inventory): boolean {
    return this.format !== undefined && this.format === other.format;
  }

  /** What the other has less of, with the largest loss of rows first. */
  missingFrom(other: Inventory): readonly string[] {
    if (!this.isItemizedLike(other)) {
      const lostBytes = this.sizeBytes - other.sizeBytes;
      return lostBytes > this.sizeBytes * SIZE_TOLERANCE ? [`${lostBytes} of ${this.sizeBytes} bytes`] : [];
    }
    const unit = this.format === 'mongo' ? 'documents' : 'rows';
    const rows = [...this.rows]
      .map(([table, count]) => ({ table, count, lost: count - (other.rows.get(table) ?? 0) }))
      .filter(({ lost }) => lost > 0)
      .sort((a, b) => b.lost - a.lost)
      .map(({ table, count, lost }) => `${lost} of ${count} ${unit} in ${table}`);
    return [...rows, ...this.objectsMissingFrom(other)];
  }

  objectsMissingFrom(other: Inventory): readonly string[] {
    const objects = this.isItemizedLike(other) ? [...this.objects] : [];
    return objects.filter(([name, count]) => count > (other.objects.get(name) ?? 0)).map(([name]) => `the ${name}`);
  }

  private addRole(role: string): void {
    if (this.roles.size < NAMES_MAX && !NO_ROLE.test(role)) this.roles.add(role);
  }

  private add(counts: Map<string, number>, name: string, count: number): void {
    if (counts.size < NAMES_MAX) counts.set(name, (counts.get(name) ?? 0) + count);
    else this.format = undefined;
  }
}
