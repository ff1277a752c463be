import type { VNode } from 'preact';
import { useFilter } from '../components/filter.tsx';
import { byName, formatTime } from '../components/format.ts';
import { Empty, Loaded, Page } from '../components/layout.tsx';
import { Badge } from '../components/status.tsx';
import { idOf, Table } from '../components/table.tsx';
import { hasRole } from '../session/cluster.ts';
import { useCall } from '../session/hooks.ts';
import { useTick } from '../session/polling.ts';

export function Users(): VNode {
  if (hasRole('admin')) return <UserList />;
  return (
    <Page title="Users">
      <Empty title="The list of users needs the admin role" />
    </Page>
  );
}

function UserList(): VNode {
  const { field, matches } = useFilter('Filter users');
  return (
    <Page title="Users" actions={field}>
      <Loaded from={useCall('listUsers', {}, useTick())}>
        {({ users }) => (
          <Table
            rows={users
              .map(({ id, meta, spec }) => ({ id, meta, ...spec, name: spec.annotations.name }))
              .filter(({ name, role, stacks }) => matches(name, role, ...stacks))
              .sort(byName)}
            keyOf={idOf}
            empty={
              users.length > 0 ? (
                <Empty title="No user matches the filter" />
              ) : (
                <Empty title="No users yet">
                  Run <code>swarmctl user create NAME --role viewer --output NAME.tar</code>.
                </Empty>
              )
            }
            columns={[
              ['User', ({ name }) => <strong>{name}</strong>],
              ['Role', ({ role }) => role],
              ['Stacks', ({ stacks }) => stacks.join(', ') || 'all'],
              ['Created', ({ meta }) => <time>{formatTime(meta.createdAtMs)}</time>],
              ['Expires', ({ expiresAtMs }) => <Expiry atMs={expiresAtMs} />],
            ]}
          />
        )}
      </Loaded>
    </Page>
  );
}

function Expiry({ atMs }: { readonly atMs: number | undefined }): VNode {
  if (atMs === undefined) return <>never</>;
  return (
    <>
      <time>{formatTime(atMs)}</time> {atMs <= Date.now() && <Badge tone="bad">expired</Badge>}
    </>
  );
}
