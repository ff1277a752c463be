import { compareText } from '@skep/base';
import type { FileContent, NodeFiles, Task } from '@skep/contracts';
import { compareTaskStates, containerFilesOf, isTerminal } from '@skep/objects';
import type { StoreView } from '@skep/store';

/** Contents in one message, unless a single one is longer: a config of full size still fits into what gRPC takes. */
const CONTENTS_LENGTH_MAX = 1024 * 1024;

/**
 * What is in the secrets and configs that tasks of the node are yet to start with, ordered by id. Once a task runs, its
 * container has them, and the node need not hold them any longer: promise 7 of the design keeps secrets away from nodes
 * without a task that needs them.
 */
export function computeNodeFiles(view: StoreView, nodeId: string): readonly FileContent[] {
  const contents = new Map<string, FileContent>();
  for (const task of view.tasksOnNode(nodeId)) {
    if (!awaitsFiles(task)) continue;
    for (const { kind, id } of containerFilesOf(task.spec.container)) {
      const spec = view.get(kind, id)?.spec;
      if (spec === undefined) continue;
      const { data, templateDriver } = spec;
      contents.set(id, { id, data, ...(templateDriver === undefined ? {} : { template: true }) });
    }
  }
  return [...contents.values()].sort((a, b) => compareText(a.id, b.id));
}

/** Whether the task is on a node, and yet to start there with secrets or configs. */
export function awaitsFiles({ spec, status, desiredState }: Task): boolean {
  return (
    spec.container.files !== undefined &&
    compareTaskStates(status.state, 'assigned') >= 0 &&
    compareTaskStates(status.state, 'running') < 0 &&
    !isTerminal(status.state) &&
    compareTaskStates(desiredState, 'shutdown') < 0
  );
}

/**
 * What to tell a node that holds the contents of `retainedIds`, in messages of a bearable size; none when it holds what
 * it should. What a secret or config holds never changes, so its id says all.
 */
export function nodeFilesMessages(
  retainedIds: ReadonlySet<string>,
  wanted: readonly FileContent[],
): readonly NodeFiles[] {
  const lacking = wanted.filter(({ id }) => !retainedIds.has(id));
  const fileIds = wanted.map(({ id }) => id);
  if (lacking.length === 0) return retainedIds.size === fileIds.length ? [] : [{ fileIds, contents: [] }];
  const messages: { readonly fileIds: readonly string[]; readonly contents: FileContent[] }[] = [];
  let length = Number.POSITIVE_INFINITY;
  for (const content of lacking) {
    if (length + content.data.length > CONTENTS_LENGTH_MAX) {
      messages.push({ fileIds, contents: [] });
      length = 0;
    }
    messages.at(-1)?.contents.push(content);
    length += content.data.length;
  }
  return messages;
}
