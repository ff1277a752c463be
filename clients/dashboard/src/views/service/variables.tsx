import type { Service } from '@skep/contracts';
import { changeVariables, maskVariable, nameOfVariable } from '@skep/dashboard-model';
import { STACK_LABEL } from '@skep/objects';
import type { VNode } from 'preact';
import { Action } from '../../components/action.tsx';
import { Notice } from '../../components/layout.tsx';
import { useReveal } from '../../components/reveal.tsx';
import { hasRole } from '../../session/cluster.ts';
import { changeSpec } from './actions.tsx';

export function Variables({ service }: { readonly service: Service }): VNode {
  const { env } = service.spec.task.container;
  const { isRevealed, button } = useReveal();
  return (
    <div class="fields">
      <pre>{(isRevealed ? env : env.map(maskVariable)).join('\n') || '–'}</pre>
      {hasRole('operator') && (
        <div class="actions">
          {env.length > 0 && button}
          <ChangeVariables service={service} />
        </div>
      )}
    </div>
  );
}

/** The form has only the changes, so it shows no value and cannot undo what somebody else has just set. */
function ChangeVariables({ service: { id, spec } }: { readonly service: Service }): VNode {
  const save = (form: FormData): Promise<void> =>
    changeSpec(id, ({ task, ...rest }) => {
      const env = changeVariables(task.container.env, form.get('set') as string, form.getAll('remove') as string[]);
      return { ...rest, task: { ...task, container: { ...task.container, env } } };
    });
  return (
    <Action label="Change variables" title={`Variables of ${spec.annotations.name}`} run={save}>
      <label>
        Add or replace: one NAME=VALUE on each line, without quotes
        <textarea name="set" rows={4} spellcheck={false} autocapitalize="off" autocomplete="off" />
      </label>
      <div class="toolbar">
        {spec.task.container.env.map(nameOfVariable).map((name) => (
          <label key={name} class="check">
            <input type="checkbox" name="remove" value={name} />
            Remove <code>{name}</code>
          </label>
        ))}
      </div>
      <p>
        {spec.mode.kind.endsWith('job') && spec.schedule === undefined
          ? 'The job runs again.'
          : "Tasks get the change by the service's update policy."}
      </p>
      {STACK_LABEL in spec.annotations.labels && (
        <Notice tone="warn">Change the stack's own file too, or its next deploy undoes this.</Notice>
      )}
    </Action>
  );
}
