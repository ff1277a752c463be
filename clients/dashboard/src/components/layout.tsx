import { linkRemedies } from '@skep/dashboard-model';
import { type ComponentChildren, toChildArray, type VNode } from 'preact';
import { useEffect, useRef, useState } from 'preact/hooks';
import { Link, useLocation } from 'wouter-preact';
import type { Loading } from '../session/hooks.ts';

interface Parent {
  readonly children: ComponentChildren;
}

interface PageProps extends Parent {
  readonly title: string;
  /** The list that the page's subject belongs to. */
  readonly parent?: readonly [href: string, label: string];
  readonly status?: ComponentChildren;
  readonly actions?: ComponentChildren;
}

export function Page({ title, parent, status, actions, children }: PageProps): VNode {
  const heading = useRef<HTMLHeadingElement>(null);
  useEffect(() => {
    document.title = `${title} · Skep`;
    // After a navigation, keyboards and screen readers continue at the new page.
    heading.current?.focus();
  }, [title]);
  return (
    <>
      <header class="page-header">
        <div>
          {parent && (
            <Link href={parent[0]} class="parent">
              {parent[1]}
            </Link>
          )}
          <div class="title">
            <h1 ref={heading} tabIndex={-1}>
              {title}
            </h1>
            {status}
          </div>
        </div>
        <div class="actions">{actions}</div>
      </header>
      {children}
    </>
  );
}

export function Section({ title, actions, children }: Parent & { title: string; actions?: ComponentChildren }): VNode {
  return (
    <section aria-label={title}>
      <div class="section-header">
        <h2>{title}</h2>
        {actions}
      </div>
      {children}
    </section>
  );
}

/** Links to the sub-pages of one object. */
export function Tabs({ tabs }: { readonly tabs: readonly (readonly [href: string, label: string])[] }): VNode {
  const [location] = useLocation();
  return (
    <nav class="tabs" aria-label="Views">
      {tabs.map(([href, label]) => (
        <Link key={href} href={href} aria-current={href === location ? 'page' : undefined}>
          {label}
        </Link>
      ))}
    </nav>
  );
}

interface FactsProps {
  readonly facts: readonly (readonly [name: string, value: ComponentChildren])[];
  /** Puts the facts one below the other, for long values. */
  readonly isList?: boolean;
}

export function Facts({ facts, isList }: FactsProps): VNode {
  return (
    <dl class={`card ${isList ? 'fact-list' : 'facts'}`}>
      {facts.map(([name, value]) => (
        <div key={name}>
          <dt>{name}</dt>
          <dd>{value === '' || value === undefined ? '–' : value}</dd>
        </div>
      ))}
    </dl>
  );
}

export function Empty({ title, children }: { readonly title: string; readonly children?: ComponentChildren }): VNode {
  return (
    <div class="card empty">
      <strong>{title}</strong>
      {children && <p>{children}</p>}
    </div>
  );
}

export function Spinner({ children = 'Loading…' }: Partial<Parent>): VNode {
  return (
    <p class="loading" role="status">
      {children}
    </p>
  );
}

/** A manager's message, in which swarmctl commands become links to the buttons that do the same. */
export function Message({ children }: Parent): VNode {
  const withLinks = (text: string): ComponentChildren[] =>
    linkRemedies(text).map((part) =>
      typeof part === 'string' ? (
        part
      ) : (
        <Link href={part.href} title={part.command}>
          {part.label}
        </Link>
      ),
    );
  return <>{toChildArray(children).map((child) => (typeof child === 'string' ? withLinks(child) : child))}</>;
}

export function Notice({ tone, children }: Parent & { readonly tone: 'bad' | 'warn' | 'good' }): VNode {
  return (
    <div class={`notice ${tone}`} role={tone === 'bad' ? 'alert' : 'status'}>
      <Message>{children}</Message>
    </div>
  );
}

export function Warnings({ texts = [] }: { readonly texts: readonly string[] | undefined }): VNode {
  return (
    <>
      {texts.map((text) => (
        <Notice key={text} tone="warn">
          {text}
        </Notice>
      ))}
    </>
  );
}

/** The value, or that it is loading or has failed. */
export function Loaded<T>({
  from,
  children,
}: {
  readonly from: Loading<T>;
  readonly children: (value: T) => ComponentChildren;
}): VNode {
  return (
    <>
      {from.error !== undefined && <Notice tone="bad">{from.error}</Notice>}
      {from.value !== undefined ? children(from.value) : from.error === undefined && <Spinner />}
    </>
  );
}

export function NotFound({ what }: { readonly what: string }): VNode {
  return (
    <Page title="Not found" parent={['/', 'Overview']}>
      <Empty title={`There is no such ${what}`}>
        It may have been removed, or belong to a stack that you cannot see.
      </Empty>
    </Page>
  );
}

/** The first items of a long list. `more` is a button that shows further ones. */
export function useFirst<T>(
  items: readonly T[],
  step: number,
  grows: 'on-scroll' | 'on-click' = 'on-scroll',
): { readonly shown: readonly T[]; readonly more: VNode | false } {
  const [count, setCount] = useState(step);
  const button = useRef<HTMLButtonElement>(null);
  const left = items.length - count;
  useEffect(() => {
    if (button.current === null || grows === 'on-click') return undefined;
    const observer = new IntersectionObserver(([entry]) => entry?.isIntersecting && setCount(count + step));
    observer.observe(button.current);
    return () => observer.disconnect();
  }, [count, left > 0]);
  const more = left > 0 && (
    <button type="button" class="more" ref={button} onClick={() => setCount(count + step)}>
      Show more ({left.toLocaleString()} left)
    </button>
  );
  return { shown: items.slice(0, count), more };
}
