import type { VNode } from 'preact';
import { Notice, Page } from './layout.tsx';
import { Logs } from './logs.tsx';

/** The page of a service or task that is no longer in the cluster, with what the archive has of its output. */
export function Gone({ kind, reference }: { readonly kind: 'service' | 'task'; readonly reference: string }): VNode {
  const selection = { services: [], tasks: [], [`${kind}s`]: [reference] };
  return (
    <Page title={`No such ${kind}`} parent={['/services', 'Services']}>
      <Notice tone="warn">
        It was removed, or belongs to a stack that you cannot see. Its archived output, if any, is below.
      </Notice>
      <Logs name={reference} selection={selection} />
    </Page>
  );
}
