import type { DiagnoseNetworkResponse } from '@skep/contracts';
import type { VNode } from 'preact';
import { useState } from 'preact/hooks';
import { countOf } from '../../components/format.ts';
import { Empty, Loaded, Notice, Section } from '../../components/layout.tsx';
import { hasRole } from '../../session/cluster.ts';
import type { Loading } from '../../session/hooks.ts';
import { call } from '../../session/socket.ts';

const PROBE_DURATION_MS = 3_000;

/** The checks of "swarmctl doctor", for these nodes or for all. They send probes, so they run only on request. */
export function Doctor({ nodeIds }: { readonly nodeIds: readonly string[] }): VNode | null {
  const [result, setResult] = useState<Loading<DiagnoseNetworkResponse>>();
  if (!hasRole('operator')) return null;
  const run = (): void => {
    setResult({});
    call('diagnoseNetwork', { durationMs: PROBE_DURATION_MS, nodes: nodeIds, systemChecks: true }).then(
      (value) => setResult({ value }),
      ({ message }: Error) => setResult({ error: message }),
    );
  };
  return (
    <Section
      title="Doctor"
      actions={
        <button type="button" onClick={run}>
          Run checks
        </button>
      }
    >
      {result === undefined ? (
        <Empty title="Not checked yet">
          The checks cover the engine, kernel, disk, certificates and network, and take a few seconds.
        </Empty>
      ) : (
        <Loaded from={result}>
          {({ nodes, findings }) => (
            <>
              <Notice tone={findings.length === 0 ? 'good' : 'warn'}>
                Checked {countOf(nodes.length, 'node')}: {countOf(findings.length, 'finding')}.
              </Notice>
              <ul class="problems">
                {findings.map(({ severity, message, remedy }) => (
                  <li key={message} class={`notice ${severity === 'error' ? 'bad' : 'warn'}`}>
                    <strong>{message}</strong>
                    <span>{remedy}</span>
                  </li>
                ))}
              </ul>
            </>
          )}
        </Loaded>
      )}
    </Section>
  );
}
