import type { ServiceSpec, UpdateState, UpdateSteering } from '@skep/contracts';
import type { ServiceSummary } from '@skep/dashboard-model';
import type { VNode } from 'preact';
import { Action } from '../../components/action.tsx';
import { call, withFreshRead } from '../../session/socket.ts';

const STEERING: readonly { steering: UpdateSteering; label: string; states: readonly UpdateState[]; effect: string }[] =
  [
    { steering: 'promote', label: 'Promote', states: ['canary'], effect: 'The remaining tasks get the new version.' },
    {
      steering: 'resume',
      label: 'Resume',
      states: ['paused', 'rollback-paused'],
      effect: 'It continues where it stopped.',
    },
    {
      steering: 'abort',
      label: 'Abort',
      states: ['updating', 'canary', 'paused'],
      effect: 'The updated tasks return to the previous version.',
    },
  ];

export function ServiceActions({ service: { id, name, mode, replicas } }: { readonly service: ServiceSummary }): VNode {
  const scale = (form: FormData): Promise<void> =>
    changeSpec(id, (spec) => ({ ...spec, mode: { kind: 'replicated', replicas: Number(form.get('replicas')) } }));
  const restart = (): Promise<void> =>
    changeSpec(id, (spec) => ({ ...spec, task: { ...spec.task, forceUpdate: spec.task.forceUpdate + 1 } }));
  return (
    <>
      {mode === 'replicated' && (
        <Action label="Scale" title={`Scale ${name}`} run={scale}>
          <label>
            Replicas
            <input name="replicas" type="number" min={0} required defaultValue={replicas ?? 1} />
          </label>
        </Action>
      )}
      <Action label="Restart" title={`Restart ${name}?`} run={restart}>
        <p>Every task is replaced, following the service's update policy.</p>
      </Action>
      <Action label="Roll back" title={`Roll back ${name}?`} run={() => call('rollBackService', { reference: id })}>
        <p>The service returns to its last version that was fully rolled out.</p>
      </Action>
    </>
  );
}

export function RolloutActions({
  service,
  state,
}: {
  readonly service: ServiceSummary;
  readonly state: UpdateState;
}): VNode {
  return (
    <div class="actions">
      {STEERING.filter(({ states }) => states.includes(state)).map(({ steering, label, effect }) => (
        <Action
          key={steering}
          label={label}
          title={`${label} the update of ${service.name}?`}
          tone={steering === 'abort' ? 'danger' : 'primary'}
          run={() => call('steerUpdate', { reference: service.id, steering })}
        >
          <p>{effect}</p>
        </Action>
      ))}
    </div>
  );
}

function changeSpec(serviceId: string, change: (spec: ServiceSpec) => ServiceSpec): Promise<void> {
  return withFreshRead(async () => {
    const { meta, spec } = (await call('getService', { reference: serviceId })).service;
    await call('updateService', { serviceId, versionIndex: meta.versionIndex, spec: change(spec) });
  });
}
