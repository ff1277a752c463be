import type { ArchiveSettingsMethods, RedisArchiveSettings, UpdateArchiveRequest } from '@skep/contracts';
import {
  DEFAULT_REDIS_RETENTION,
  deepEqual,
  EMBEDDED_ARCHIVE,
  type FileKind,
  parseRedisUrl,
  validateRedisArchive,
} from '@skep/objects';
import { RpcError, type RpcHandlers } from '@skep/ports';
import { type Precondition, type StoreView, versionOf } from '@skep/store';
import { refuseProblems } from '../base/errors.ts';
import { resolveConfig, resolveSecret } from '../../../state/references.ts';
import type { StoreAccess, WritePlan } from '../base/store-access.ts';
import { mustHaveCluster } from './cluster.ts';

export interface ArchiveSettingsDependencies {
  /** Why this manager cannot write to Redis with these settings; undefined when it can. */
  readonly findRedisProblem: (settings: RedisArchiveSettings, signal: AbortSignal) => Promise<string | undefined>;
}

/**
 * The choice of the archive. It is stored beside the cluster's spec, not in it, because a client that does not know a
 * field drops it when it writes the spec back.
 */
export function archiveSettingsHandlers(
  access: StoreAccess,
  { findRedisProblem }: ArchiveSettingsDependencies,
): RpcHandlers<ArchiveSettingsMethods> {
  return {
    updateArchive: async (request, context) => {
      const redis = computeSettings(await access.read(context), request);
      // The limits can be lowered while Redis is full or down.
      const { url, passwordSecret, sentinelPasswordSecret, caConfig } = request;
      if (redis !== undefined && (url ?? passwordSecret ?? sentinelPasswordSecret ?? caConfig) !== undefined) {
        const problem = await findRedisProblem(redis, context.signal);
        if (problem !== undefined) throw new RpcError('failed-precondition', `${problem} Nothing was changed.`);
      }
      await access.write(context, (view) => planUpdate(view, request, redis));
      return redis === undefined ? {} : { redis };
    },

    checkArchive: async (_request, context) => {
      const { redisArchive } = mustHaveCluster(await access.read(context, { stale: true }));
      return { problem: (redisArchive && (await findRedisProblem(redisArchive, context.signal))) ?? '' };
    },
  };
}

/** The settings after the request; undefined for the embedded archive. Throws RpcError for an invalid request. */
function computeSettings(view: StoreView, request: UpdateArchiveRequest): RedisArchiveSettings | undefined {
  const cluster = mustHaveCluster(view);
  const before = cluster.redisArchive;
  const { url = before?.url ?? EMBEDDED_ARCHIVE, ...others } = request;
  if (url === EMBEDDED_ARCHIVE) {
    if (Object.keys(others).length === 0) return undefined;
    throw new RpcError(
      'invalid-argument',
      'The embedded archive has no password, CA or adjustable limits. Remove them, or add --archive redis://HOST.',
    );
  }
  const address = parseRedisUrl(url);
  if ('problem' in address) throw new RpcError('invalid-argument', `url: ${address.problem}`);
  // One server's password is never sent to another unasked.
  const kept = request.url === undefined ? before : undefined;
  const settings = {
    url,
    passwordSecretId: fileIdOf(view, 'secret', request.passwordSecret ?? kept?.passwordSecretId),
    sentinelPasswordSecretId: fileIdOf(
      view,
      'secret',
      request.sentinelPasswordSecret ?? kept?.sentinelPasswordSecretId,
    ),
    caConfigId: fileIdOf(view, 'config', request.caConfig ?? kept?.caConfigId),
    ...computeRetention(request, before ?? DEFAULT_REDIS_RETENTION),
  };
  refuseProblems(validateRedisArchive(settings, address));
  return settings;
}

type Retention = Pick<RedisArchiveSettings, 'maxAgeMs' | 'maxSizeBytes'>;

function computeRetention(request: UpdateArchiveRequest, before: Retention): Retention {
  return { maxAgeMs: request.maxAgeMs ?? before.maxAgeMs, maxSizeBytes: request.maxSizeBytes ?? before.maxSizeBytes };
}

function fileIdOf(view: StoreView, kind: FileKind, reference = ''): string {
  if (reference === '') return '';
  const { id, spec } = kind === 'secret' ? resolveSecret(view, reference) : resolveConfig(view, reference);
  if (spec.templateDriver === undefined) return id;
  throw new RpcError(
    'invalid-argument',
    `The ${kind} "${spec.annotations.name}" is a template, which only a task can render. Use a plain ${kind}.`,
  );
}

function planUpdate(
  view: StoreView,
  request: UpdateArchiveRequest,
  checked: RedisArchiveSettings | undefined,
): WritePlan<undefined> {
  if (!deepEqual(computeSettings(view, request), checked)) {
    throw new RpcError('aborted', "The archive's settings or secrets were changed at the same time. Try again.");
  }
  const { redisArchive: before, ...cluster } = mustHaveCluster(view);
  if (deepEqual(checked, before)) return { kind: 'unchanged', result: undefined };
  const present = (kind: FileKind, id = ''): readonly Precondition[] =>
    id === '' ? [] : [{ kind, id, versionIndex: view.get(kind, id)?.meta.versionIndex ?? 0 }];
  return {
    kind: 'change',
    change: {
      preconditions: [
        versionOf('cluster', cluster),
        ...present('secret', checked?.passwordSecretId),
        ...present('secret', checked?.sentinelPasswordSecretId),
        ...present('config', checked?.caConfigId),
      ],
      actions: [
        { action: 'update', kind: 'cluster', object: { ...cluster, ...(checked && { redisArchive: checked }) } },
      ],
    },
    result: () => undefined,
  };
}
