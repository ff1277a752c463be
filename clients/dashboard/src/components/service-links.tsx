import type { VNode } from 'preact';
import { Link } from 'wouter-preact';

const NAMES_SHOWN_MAX = 10;

interface Props {
  readonly names: readonly string[];
  /** Further names that are not services, such as those of containers. They get no link. */
  readonly others?: readonly string[];
}

export function ServiceLinks({ names, others = [] }: Props): VNode {
  return (
    <>
      {names.length + others.length === 0 && <span class="muted">no service</span>}
      {names.slice(0, NAMES_SHOWN_MAX).map((name, index) => (
        <span key={name}>
          {index > 0 && ', '}
          <Link href={`/services/${encodeURIComponent(name)}`}>{name}</Link>
        </span>
      ))}
      {names.length > NAMES_SHOWN_MAX && ` and ${names.length - NAMES_SHOWN_MAX} more`}
      {others.length > 0 && `${names.length > 0 ? ', ' : ''}${others.join(', ')}`}
    </>
  );
}

export function StackLink({ name = '' }: { readonly name: string | undefined }): VNode {
  return name === '' ? <>–</> : <Link href={`/stacks/${encodeURIComponent(name)}`}>{name}</Link>;
}
