import { validateUserSpec } from '@skep/access';
import { CertificateError } from '@skep/adapter-x509';
import { compareText, mustExist } from '@skep/base';
import type { User, UserCredentials, UserSpec, UsersMethods } from '@skep/contracts';
import { EMPTY_META } from '@skep/objects';
import { type CallContext, RpcError, type RpcHandlers, type Signer } from '@skep/ports';
import { type StoreView, writeOf } from '@skep/store';
import { machineTimeMs } from '../../../state/reconcile/timestamp-clock.ts';
import { bundleRootsOf, signingRootOf } from '../../../cluster/ca/trust.ts';
import type { ControlDependencies } from '../base/control-dependencies.ts';
import { versionMismatch } from '../base/errors.ts';
import { resolveUser } from '../../../state/references.ts';
import { objectIn, type StoreAccess, type WritePlan } from '../base/store-access.ts';
import { principalOf } from '../identity.ts';

/** The most users in a cluster, so that all fit into one response. */
const USERS_MAX = 1_000;

export interface UserDependencies extends Pick<ControlDependencies, 'store' | 'clock' | 'random'> {
  readonly signer: Pick<Signer, 'issueForUser'>;
}

export function userHandlers(access: StoreAccess, dependencies: UserDependencies): RpcHandlers<UsersMethods> {
  const { clock, random } = dependencies;
  const certify = async (userId: string, publicKey: string, context: CallContext): Promise<Certified> =>
    certifyUser(dependencies, await access.read(context), { userId, publicKey });
  return {
    createUser: async ({ spec, publicKey }, context) => {
      refuseInvalid(spec);
      const id = random.objectId();
      const { credentials, certificateFingerprint } = await certify(id, publicKey, context);
      const meta = EMPTY_META;
      const user = await access.write(context, (view) => {
        refuseNewUser(view);
        return planWrite({ id, meta, spec, certificateFingerprint });
      });
      return { user, credentials };
    },

    listUsers: async (_request, context) => ({ users: (await access.read(context)).list('user') }),

    updateUser: async ({ userId, versionIndex, spec, publicKey }, context) => {
      refuseInvalid(spec);
      const certified = publicKey === undefined ? undefined : await certify(userId, publicKey, context);
      const user = await access.write(context, (view) => {
        const before = userAt(view, userId, versionIndex);
        if (spec.annotations.name !== before.spec.annotations.name) {
          throw new RpcError('invalid-argument', 'A user cannot be renamed. Create a new user instead.');
        }
        const { certificateFingerprint } = certified ?? before;
        return planWrite({ ...before, spec, certificateFingerprint });
      });
      return { user, ...(certified && { credentials: certified.credentials }) };
    },

    removeUser: ({ reference }, context) =>
      access.write(context, (view) => {
        const { id } = resolveUser(view, reference);
        const change = { preconditions: [], actions: [{ action: 'remove', kind: 'user', id } as const] };
        return { kind: 'change', change, result: () => ({ userId: id }) };
      }),

    getCaller: async (request, context) => {
      const { caller } = context;
      const view = await access.read(context, request);
      const principal = principalOf(view, caller, machineTimeMs(clock));
      if (typeof principal === 'string') throw new RpcError('permission-denied', principal);
      const expiresAtMs = caller.kind === 'user' ? view.get('user', caller.userId)?.spec.expiresAtMs : undefined;
      const managerAddresses = managerAddressesOf(dependencies);
      return { ...principal, managerAddresses, ...(expiresAtMs === undefined ? {} : { expiresAtMs }) };
    },
  };
}

interface Certified {
  readonly credentials: UserCredentials;
  readonly certificateFingerprint: string;
}

async function certifyUser(
  dependencies: UserDependencies,
  view: StoreView,
  { userId, publicKey }: { readonly userId: string; readonly publicKey: string },
): Promise<Certified> {
  const cluster = mustExist(view.cluster(), 'the cluster');
  const subject = { userId, clusterId: cluster.id };
  const { certificatePem, fingerprint } = await dependencies.signer
    .issueForUser(signingRootOf(cluster), publicKey, subject, machineTimeMs(dependencies.clock))
    .catch((error: unknown) => {
      if (!(error instanceof CertificateError && error.code === 'invalid-request')) throw error;
      throw new RpcError('invalid-argument', error.message, { cause: error });
    });
  return {
    certificateFingerprint: fingerprint,
    credentials: {
      certificate: certificatePem,
      rootCertificate: bundleRootsOf(cluster),
      clusterId: cluster.id,
      managerAddresses: managerAddressesOf(dependencies),
    },
  };
}

/** The leader comes first, because it is certainly up. */
function managerAddressesOf({ store }: UserDependencies): readonly string[] {
  const addresses = store.members().map(({ address }) => address);
  const ordered = new Set([store.leadership().leaderAddress, ...addresses.sort(compareText)]);
  return [...ordered].filter((address) => address !== '');
}

function refuseInvalid(spec: UserSpec): void {
  const problems = validateUserSpec(spec);
  if (problems.length > 0) throw new RpcError('invalid-argument', problems.join(' '));
}

function refuseNewUser(view: StoreView): void {
  if (view.count('user') >= USERS_MAX) {
    throw new RpcError('resource-exhausted', `The cluster has ${USERS_MAX} users, which is the limit. Remove some.`);
  }
}

function userAt(view: StoreView, id: string, versionIndex: number): User {
  const user = view.get('user', id);
  if (user === undefined) throw new RpcError('not-found', `There is no user with the ID "${id}".`);
  const found = user.meta.versionIndex;
  if (found !== versionIndex) throw versionMismatch({ objectKind: 'user', id, wanted: versionIndex, found });
  return user;
}

function planWrite(object: User): WritePlan<User> {
  return {
    kind: 'change',
    change: writeOf('user', object),
    result: (commit) => objectIn(commit, 'user', object.id),
  };
}
