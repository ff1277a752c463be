import type { ControlMethods } from '@skep/contracts';
import { validateSecretSpec } from '@skep/objects';
import type { RpcHandlers } from '@skep/ports';
import { withoutData } from '../../../state/presentation.ts';
import type { ControlDependencies } from '../base/control-dependencies.ts';
import { servicesWithFile } from './container-files.ts';
import { refuseProblems } from '../base/errors.ts';
import { planFileCreate, planFileRemoval, planFileUpdate, refuseUnknownPlaceholders } from './file-plans.ts';
import { resolveSecret } from '../../../state/references.ts';
import { mapResult, type StoreAccess } from '../base/store-access.ts';

type SecretMethod = 'createSecret' | 'getSecret' | 'listSecrets' | 'updateSecret' | 'removeSecret';

/** What only some containers may know. Nothing here answers with what a secret holds. */
export function secretHandlers(
  access: StoreAccess,
  { random }: ControlDependencies,
): RpcHandlers<Pick<ControlMethods, SecretMethod>> {
  return {
    createSecret: ({ spec }, context) => {
      const id = random.objectId();
      return access.write(context, (view) => {
        refuseProblems(validateSecretSpec(spec));
        refuseUnknownPlaceholders('secret', spec);
        const plan = planFileCreate(view, { kind: 'secret', id, spec });
        return mapResult(plan, (secret) => ({ secret: withoutData(secret) }));
      });
    },

    getSecret: async (request, context) => {
      const view = await access.read(context, request);
      const secret = resolveSecret(view, request.reference);
      return { secret: withoutData(secret), services: servicesWithFile(view, secret.id), ...access.mark(request) };
    },

    listSecrets: async (request, context) => {
      const page = await access.readPage(context, request);
      const { items, nextPageToken } = page.cut(page.view.list('secret').map(withoutData));
      return { secrets: items, nextPageToken, ...access.mark(request) };
    },

    updateSecret: ({ secretId: id, versionIndex, spec }, context) =>
      access.write(context, (view) => {
        const plan = planFileUpdate(view, { kind: 'secret', id, versionIndex, spec });
        return mapResult(plan, (secret) => ({ secret: withoutData(secret) }));
      }),

    removeSecret: ({ reference }, context) =>
      access.write(context, (view) => {
        const plan = planFileRemoval(view, 'secret', resolveSecret(view, reference));
        return mapResult(plan, (secretId) => ({ secretId }));
      }),
  };
}
