// Which variables still matter once files are merged: not those of overridden values, or of inactive services.
import type { MappingNode, Place, SourceNode } from '../source/source-node.ts';
import { mapAt, mapChildren } from '../source/tree.ts';
import type { VariableUse } from '../source/variables.ts';

const SECTIONS = ['services', 'networks', 'volumes', 'secrets', 'configs'];

/** A variable that a project depends on, or an optional env file, whose name is then its path. */
export interface UsedVariable extends VariableUse {
  /** The setting that gets the value, such as services.web.image. Empty if that is not known. */
  readonly path: readonly string[];
  readonly isFile?: true;
}

/** Collects the uses of variables while files are read, and follows their places through the merges. */
export class UsedVariables {
  readonly all: UsedVariable[] = [];
  private readonly pending = new Map<Place, VariableUse[]>();

  /** Adds uses that count regardless of overrides and profiles. */
  add(uses: readonly VariableUse[], path: readonly string[] = []): void {
    for (const use of uses) this.all.push({ ...use, path });
  }

  /** Uses in `include`, `extends` and `profiles` count at once. The others wait for `addRemaining`. */
  addDocuments(documents: readonly MappingNode[], uses: readonly VariableUse[]): void {
    for (const [place, own] of Map.groupBy(uses, (use) => use.place)) this.pending.set(place, own);
    for (const root of documents) {
      for (const at of [['include'], ['services', '*', 'extends'], ['services', '*', 'profiles']]) {
        mapAt(root, at, (node) => this.visit(node, []));
      }
    }
  }

  /** Adds the uses whose values are part of the merged project. */
  addRemaining(root: MappingNode): void {
    for (const section of SECTIONS) {
      mapAt(root, [section, '*'], (definition, name) =>
        mapChildren(definition, (node, key) => this.visit(node, [section, name, key], `${key}=`)),
      );
    }
  }

  private visit(node: SourceNode, path: readonly string[], prefix = ''): SourceNode {
    if (this.pending.size === 0) return node;
    if (node.kind !== 'scalar') {
      return mapChildren(node, (child, key) => this.visit(child, path, node.kind === 'mapping' ? `${key}=` : ''));
    }
    // A merge turns the item NAME=VALUE into an entry, and keeps its place.
    const named = (text: string): string => (text.startsWith(prefix) ? text : prefix + text);
    for (const use of this.pending.get(node.place) ?? []) this.all.push({ ...use, path, text: named(use.text) });
    this.pending.delete(node.place);
    return node;
  }
}
