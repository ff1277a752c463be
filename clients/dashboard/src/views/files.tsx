import { STACK_LABEL, usesSecret } from '@skep/objects';
import type { VNode } from 'preact';
import { useFilter } from '../components/filter.tsx';
import { byName, formatTime } from '../components/format.ts';
import { Empty, Loaded, Page, Tabs } from '../components/layout.tsx';
import { ServiceLinks, StackLink } from '../components/service-links.tsx';
import { idOf, Table } from '../components/table.tsx';
import { cluster } from '../session/cluster.ts';
import { useLoad } from '../session/hooks.ts';
import { listClusterVolumes, listFiles, useTick } from '../session/polling.ts';
import { call } from '../session/socket.ts';

/** Secrets or configs. No list has their content. */
export function Files({ kind }: { readonly kind: 'secret' | 'config' }): VNode {
  const { field, matches } = useFilter(`Filter ${kind}s`);
  const load = async () => {
    const [all, volumes] = await Promise.all([listFiles(kind), listClusterVolumes()]);
    const ofCluster = await call('fileUses', { ids: all.map(idOf) });
    const rows = all.map(({ id, meta, spec }, at) => {
      const names = volumes.flatMap((one) => (usesSecret(one.spec, id) ? `volume ${one.spec.annotations.name}` : []));
      return { id, meta, ...spec.annotations, others: [...(ofCluster[at] ?? []), ...names] };
    });
    return rows.sort(byName);
  };
  const files = useLoad(load, kind, useTick());
  const uses = [...cluster().services.values()].flatMap(({ name, fileIds }) =>
    [...new Set(fileIds)].map((id) => ({ id, name })),
  );
  const usesById = Map.groupBy(uses, idOf);
  const usersOf = (id: string): string[] => (usesById.get(id) ?? []).map(({ name }) => name).sort();
  return (
    <Page title="Secrets and configs" actions={field}>
      <Tabs
        tabs={[
          ['/secrets', 'Secrets'],
          ['/configs', 'Configs'],
        ]}
      />
      <Loaded from={files}>
        {(all) => (
          <Table
            rows={all.filter(({ id, name, others }) => matches(name, ...usersOf(id), ...others))}
            keyOf={idOf}
            empty={
              all.length > 0 ? (
                <Empty title={`No ${kind} matches the filter`} />
              ) : (
                <Empty title={`No ${kind}s yet`}>
                  Define one in a stack, or run <code>swarmctl {kind} create NAME FILE</code>.
                </Empty>
              )
            }
            columns={[
              ['Name', ({ name }) => <strong>{name}</strong>],
              ['Stack', ({ labels }) => <StackLink name={labels[STACK_LABEL]} />],
              ['Created', ({ meta }) => <time>{formatTime(meta.createdAtMs)}</time>],
              ['Used by', ({ id, others }) => <ServiceLinks names={usersOf(id)} others={others} />],
            ]}
          />
        )}
      </Loaded>
    </Page>
  );
}
