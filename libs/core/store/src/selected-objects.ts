import { compareText } from '@skep/base';

/**
 * An index: the objects that something holds for. They are put in order, by id, when they are asked for: of tasks that
 * wait, thousands come and go without anybody looking.
 */
export class SelectedObjects<T extends { readonly id: string }> {
  private readonly byId = new Map<string, T>();
  private readonly selects: (object: T) => boolean;
  /** What list last made, until something changes. */
  private ordered: readonly T[] | undefined;

  constructor(selects: (object: T) => boolean) {
    this.selects = selects;
  }

  list(): readonly T[] {
    this.ordered ??= [...this.byId.values()].sort((a, b) => compareText(a.id, b.id));
    return this.ordered;
  }

  /** Puts `after` in the place of `before`; either may be absent. */
  replace(before: T | undefined, after: T | undefined): void {
    if (after !== undefined && this.selects(after)) this.byId.set(after.id, after);
    else if (before !== undefined && this.selects(before)) this.byId.delete(before.id);
    else return;
    this.ordered = undefined;
  }
}
