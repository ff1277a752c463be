import type { Node, Task } from '@skep/contracts';
import { GroupedObjects } from './grouped-objects.ts';
import { KIND_TRAITS } from './kinds.ts';
import { hasVolumes, hostnameKeyOf, isStopping, isWaiting } from './object-facts.ts';
import { ObjectTable } from './object-table.ts';
import { SelectedObjects } from './selected-objects.ts';
import { TaskInterner } from './task-interner.ts';
import type { ObjectKind, StoredObjects } from './types.ts';

/** The tables and the indexes over them. Replaced as a whole when a snapshot is installed. */
export interface Contents {
  readonly tables: Tables;
  readonly tasksByService: GroupedObjects<Task>;
  readonly tasksByNode: GroupedObjects<Task>;
  readonly tasksWaiting: SelectedObjects<Task>;
  readonly tasksStopping: SelectedObjects<Task>;
  readonly tasksWithVolumes: SelectedObjects<Task>;
  readonly nodesByName: GroupedObjects<Node>;
  readonly taskInterner: TaskInterner;
}

export type Tables = { readonly [K in ObjectKind]: ObjectTable<StoredObjects[K]> };

export function emptyContents(): Contents {
  const tables = Object.entries(KIND_TRAITS).map(([kind, { hasUniqueName, nameOf }]) => [
    kind,
    new ObjectTable<never>(hasUniqueName ? nameOf : undefined),
  ]);
  return {
    tables: Object.fromEntries(tables) as Tables,
    tasksByService: new GroupedObjects<Task>((task) => task.serviceId),
    tasksByNode: new GroupedObjects<Task>((task) => (task.nodeId === '' ? undefined : task.nodeId)),
    tasksWaiting: new SelectedObjects<Task>(isWaiting),
    tasksStopping: new SelectedObjects<Task>(isStopping),
    tasksWithVolumes: new SelectedObjects<Task>(hasVolumes),
    nodesByName: new GroupedObjects<Node>(hostnameKeyOf),
    taskInterner: new TaskInterner(),
  };
}

/** Puts `after` in the place of `before` in the table and in every index; one of them may be absent. */
export function replaceTask(contents: Contents, before: Task | undefined, after: Task | undefined): void {
  const replacement = contents.tables.task.replace(before, after);
  contents.tasksByService.replace(before, after, replacement);
  contents.tasksByNode.replace(before, after, replacement);
  contents.tasksWaiting.replace(before, after);
  contents.tasksStopping.replace(before, after);
  contents.tasksWithVolumes.replace(before, after);
  contents.taskInterner.replace(before, after);
}

/** As replaceTask. */
export function replaceNode(
  { tables, nodesByName }: Contents,
  before: Node | undefined,
  after: Node | undefined,
): void {
  nodesByName.replace(before, after, tables.node.replace(before, after));
}
