import type { GetServiceResponse, ServiceSpec, UpdateState, UpdateSteering } from '@skep/contracts';
import type { ServiceSummary } from '@skep/dashboard-model';
import { changedFields, type FormerVersion, formerVersions } from '@skep/objects';
import type { VNode } from 'preact';
import { Action } from '../../components/action.tsx';
import { Diff } from '../../components/plan.tsx';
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

export interface ServiceDetails {
  readonly service: ServiceSummary;
  /** Undefined while they load. */
  readonly details: GetServiceResponse | undefined;
}

export function ServiceActions({ service: { id, name, mode, replicas }, details }: ServiceDetails): VNode {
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
      {details !== undefined && !hasFailed(details) && <RollBack details={details} />}
    </>
  );
}

/** Whether an update or rollback has stopped because it failed. */
export function hasFailed({ service, updateFailure }: GetServiceResponse): boolean {
  return updateFailure !== undefined && service.updateStatus?.state.endsWith('paused') === true;
}

export function rollbackTargetOf({ service, rollbackVersion }: GetServiceResponse): FormerVersion | undefined {
  return formerVersions(service).find(({ version }) => version === rollbackVersion);
}

export function imageOf({ task }: ServiceSpec): string {
  return task.container.image.replace(/@sha256:\w+$/, '');
}

function RollBack({ details }: { readonly details: GetServiceResponse }): VNode | null {
  const target = rollbackTargetOf(details);
  if (target === undefined) return null;
  const { id, spec } = details.service;
  // A rollback keeps the number of replicas.
  const restored = spec.mode.kind === target.spec.mode.kind ? { ...target.spec, mode: spec.mode } : target.spec;
  return (
    <Action
      label={hasFailed(details) ? `Roll back to version ${target.version}` : 'Roll back'}
      title={`Roll back ${spec.annotations.name}?`}
      {...(hasFailed(details) && { tone: 'primary' })}
      run={() => call('rollBackService', { reference: id, toVersion: target.version })}
    >
      <p>
        The service returns to version {target.version}, with the image <code>{imageOf(target.spec)}</code>.
      </p>
      <Diff fields={changedFields(spec, restored)} />
    </Action>
  );
}

/** After a failure, the rollback comes first and takes the place of Abort. */
export function RolloutActions({ service, details, state }: ServiceDetails & { readonly state: UpdateState }): VNode {
  const isFailed = details !== undefined && hasFailed(details);
  const offered = STEERING.filter(
    ({ steering, states }) => states.includes(state) && !(isFailed && steering === 'abort'),
  );
  return (
    <div class="actions">
      {isFailed && <RollBack details={details} />}
      {offered.map(({ steering, label, effect }) => (
        <Action
          key={steering}
          label={label}
          title={`${label} the update of ${service.name}?`}
          {...(!isFailed && { tone: steering === 'abort' ? 'danger' : 'primary' })}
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
