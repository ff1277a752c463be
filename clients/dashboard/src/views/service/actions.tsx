import { changedKeys } from '@skep/compose/changes';
import type { GetServiceResponse, ServiceSpec, UpdateState, UpdateSteering } from '@skep/contracts';
import type { ServiceSummary } from '@skep/dashboard-model';
import { type FormerVersion, formerVersions } from '@skep/objects';
import type { VNode } from 'preact';
import { Action } from '../../components/action.tsx';
import { Diff } from '../../components/plan.tsx';
import { call, withFreshRead } from '../../session/socket.ts';

interface Steering {
  readonly steering: UpdateSteering;
  readonly states: readonly UpdateState[];
  /** The start of the button's label, which continues with "version N". */
  readonly verb: string;
  readonly versionOf: (details: GetServiceResponse) => number | undefined;
  readonly effect: string;
}

const newest: Steering['versionOf'] = ({ service }) => service.history?.version ?? 1;

const STEERING: readonly Steering[] = [
  {
    steering: 'promote',
    states: ['canary'],
    verb: 'Promote',
    versionOf: newest,
    effect: 'The remaining tasks get this version.',
  },
  {
    steering: 'resume',
    states: ['paused'],
    verb: 'Resume the update to',
    versionOf: newest,
    effect: 'The update continues where it stopped.',
  },
  {
    steering: 'resume',
    states: ['rollback-paused'],
    verb: 'Resume the rollback to',
    versionOf: (details) => details.service.history?.rolledBackTo ?? newest(details),
    effect: 'The rollback continues where it stopped.',
  },
  {
    steering: 'abort',
    states: ['updating', 'canary', 'paused'],
    verb: 'Abort and return to',
    versionOf: ({ abortVersion }) => abortVersion,
    effect: 'The updated tasks return to this version.',
  },
];

export interface ServiceDetails {
  readonly service: ServiceSummary;
  /** Undefined while the details load. */
  readonly details: GetServiceResponse | undefined;
}

/** A service of a stack is normally rolled back with that stack, so it has no button for that here. */
export function ServiceActions({ service: { id, name, mode, replicas, stack }, details }: ServiceDetails): VNode {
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
      {stack === '' && details !== undefined && !hasFailed(details) && <RollBack details={details} />}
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
      label={`Roll back to version ${target.version}`}
      title={`Roll back ${spec.annotations.name}?`}
      {...(hasFailed(details) && { tone: 'primary' })}
      run={() => call('rollBackService', { reference: id, toVersion: target.version })}
    >
      <p>
        The service returns to version {target.version}, with the image <code>{imageOf(target.spec)}</code>.
      </p>
      <Diff fields={changedKeys(spec, restored)} />
    </Action>
  );
}

/** The buttons that steer an update. After a failure, the rollback comes first and takes the place of Abort. */
export function RolloutActions({ details }: { readonly details: GetServiceResponse }): VNode {
  const { id, spec, updateStatus } = details.service;
  const isFailed = hasFailed(details);
  const offered = STEERING.filter(
    ({ steering, states }) =>
      updateStatus && states.includes(updateStatus.state) && !(isFailed && steering === 'abort'),
  );
  return (
    <div class="actions">
      {isFailed && <RollBack details={details} />}
      {offered.map(({ steering, verb, versionOf, effect }) => {
        const version = versionOf(details);
        return (
          version !== undefined && (
            <Action
              key={`${verb} ${version}`}
              label={`${verb} version ${version}`}
              title={`${verb} version ${version} of ${spec.annotations.name}?`}
              {...(!isFailed && { tone: steering === 'abort' ? 'danger' : 'primary' })}
              run={() => call('steerUpdate', { reference: id, steering })}
            >
              <p>{effect}</p>
            </Action>
          )
        );
      })}
    </div>
  );
}

export function changeSpec(serviceId: string, change: (spec: ServiceSpec) => ServiceSpec): Promise<void> {
  return withFreshRead(async () => {
    const { meta, spec } = (await call('getService', { reference: serviceId })).service;
    await call('updateService', { serviceId, versionIndex: meta.versionIndex, spec: change(spec) });
  });
}
