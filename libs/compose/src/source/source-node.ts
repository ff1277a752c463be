/** A position in a file, counted from 1. */
export interface Place {
  readonly file: string;
  readonly line: number;
  readonly column: number;
}

/** An error or a warning about a place in a file. */
export interface Finding {
  readonly place: Place;
  readonly text: string;
  /** It depends on the environment of this reading, and not only on the files. */
  readonly isFromEnvironment?: true;
}

/** A scalar keeps its text. The schema decides whether `1.10` is a number, a version or a name. */
export interface ScalarNode {
  readonly kind: 'scalar';
  readonly text: string;
  /** The type that YAML gives the text as written. Quoted and interpolated values are strings. */
  readonly written: 'string' | 'number' | 'boolean' | 'null';
  /** The text has an absolute path that was written as a relative one, in another directory's file. */
  readonly isRebased?: true;
  /** The text began with this variable, whose value differs between the people who deploy. */
  readonly startsWith?: string;
  readonly place: Place;
}

export interface SequenceNode {
  readonly kind: 'sequence';
  readonly items: readonly SourceNode[];
  readonly place: Place;
}

export interface MappingEntry {
  readonly keyPlace: Place;
  readonly value: SourceNode;
}

export interface MappingNode {
  readonly kind: 'mapping';
  readonly entries: ReadonlyMap<string, MappingEntry>;
  readonly place: Place;
}

/** YAML with aliases and merge keys resolved, in which every value knows where it was written. */
export type SourceNode = (ScalarNode | SequenceNode | MappingNode) & {
  /** How the value merges with that of an earlier file. */
  readonly tag?: 'reset' | 'override';
  readonly isAnchored?: true;
};
