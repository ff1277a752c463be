import type { ControlMethods } from '@skep/contracts';
import { validateConfigSpec } from '@skep/objects';
import type { RpcHandlers } from '@skep/ports';
import { withoutData } from '../../../state/presentation.ts';
import type { ControlDependencies } from '../base/control-dependencies.ts';
import { servicesWithFile } from './container-files.ts';
import { refuseProblems } from '../base/errors.ts';
import { planFileCreate, planFileRemoval, planFileUpdate, refuseUnknownPlaceholders } from './file-plans.ts';
import { resolveConfig } from '../../../state/references.ts';
import { mapResult, type StoreAccess } from '../base/store-access.ts';

type ConfigMethod = 'createConfig' | 'getConfig' | 'listConfigs' | 'updateConfig' | 'removeConfig';

/** Files for containers. What they hold is shown for one at a time: a list of them would be too long. */
export function configHandlers(
  access: StoreAccess,
  { random }: ControlDependencies,
): RpcHandlers<Pick<ControlMethods, ConfigMethod>> {
  return {
    createConfig: ({ spec }, context) => {
      const id = random.objectId();
      return access.write(context, (view) => {
        refuseProblems(validateConfigSpec(spec));
        refuseUnknownPlaceholders('config', spec);
        const plan = planFileCreate(view, { kind: 'config', id, spec });
        return mapResult(plan, (config) => ({ config: withoutData(config) }));
      });
    },

    getConfig: async (request, context) => {
      const view = await access.read(context, request);
      const config = resolveConfig(view, request.reference);
      return { config, services: servicesWithFile(view, config.id), ...access.mark(request) };
    },

    listConfigs: async (request, context) => {
      const page = await access.readPage(context, request);
      const { items, nextPageToken } = page.cut(page.view.list('config').map(withoutData));
      return { configs: items, nextPageToken, ...access.mark(request) };
    },

    updateConfig: ({ configId: id, versionIndex, spec }, context) =>
      access.write(context, (view) => {
        const plan = planFileUpdate(view, { kind: 'config', id, versionIndex, spec });
        return mapResult(plan, (config) => ({ config: withoutData(config) }));
      }),

    removeConfig: ({ reference }, context) =>
      access.write(context, (view) => {
        const plan = planFileRemoval(view, 'config', resolveConfig(view, reference));
        return mapResult(plan, (configId) => ({ configId }));
      }),
  };
}
