import { changedKeys } from '@skep/compose/changes';
import type { Service } from '@skep/contracts';
import { formerVersions, STACK_LABEL } from '@skep/objects';
import type { VNode } from 'preact';
import { Link } from 'wouter-preact';
import { Action } from '../../components/action.tsx';
import { formatTime } from '../../components/format.ts';
import { Diff } from '../../components/plan.tsx';
import { Badge } from '../../components/status.tsx';
import { hasRole } from '../../session/cluster.ts';
import { call } from '../../session/socket.ts';

/** The retained versions, each with what it changed. */
export function Versions({ service }: { readonly service: Service }): VNode {
  const { id, spec, history, meta } = service;
  const former = formerVersions(service);
  const current = { version: 1, sinceAtMs: meta.createdAtMs, ...history, spec };
  const stack = spec.annotations.labels[STACK_LABEL];
  return (
    <ul class="card entries">
      {stack !== undefined && (
        <li>
          <p class="muted">
            These are the changes to this service alone. To undo a release,{' '}
            <Link href={`/stacks/${encodeURIComponent(stack)}/revisions`}>roll back the stack {stack}</Link>, which
            keeps its services in step.
          </p>
        </li>
      )}
      {[current, ...former].map(({ version, sinceAtMs, rolledBackTo, spec: own }, index) => {
        const older = former[index];
        const fields = older === undefined ? [] : changedKeys(older.spec, own);
        const origin = version === 1 ? 'The service was created.' : 'The previous version is no longer retained.';
        return (
          <li key={version} aria-label={`Version ${version}`}>
            <div class="title">
              <strong>Version {version}</strong>
              {index === 0 && <Badge tone="good">current</Badge>}
              <span class="muted">
                {formatTime(sinceAtMs)}
                {rolledBackTo !== undefined && `, a rollback to version ${rolledBackTo}`}
              </span>
              {index > 0 && hasRole('operator') && (
                <Action
                  label={stack === undefined ? `Roll back to version ${version}` : 'Roll back only this service'}
                  title={`Roll ${spec.annotations.name} back to version ${version}?`}
                  run={() => call('rollBackService', { reference: id, toVersion: version })}
                >
                  <Diff fields={changedKeys(spec, own)} />
                </Action>
              )}
            </div>
            <Diff fields={fields} />
            {fields.length === 0 && (
              <p class="muted">{older === undefined ? origin : 'Only values that you cannot see have changed.'}</p>
            )}
          </li>
        );
      })}
    </ul>
  );
}
