import type { AddReceiverRequest, NotificationsMethods, Receiver, ReceiverStatus } from '@skep/contracts';
import { EMPTY_META } from '@skep/objects';
import { RpcError, type RpcHandlers } from '@skep/ports';
import { type StoreView, updateOf, writeOf } from '@skep/store';
import { toWebRequest } from '../../../monitoring/notifications/formats.ts';
import { toNotification, withOutcome } from '../../../monitoring/notifications/outbox.ts';
import { sendRequest } from '../../../monitoring/notifications/send-request.ts';
import type { ControlDependencies } from '../base/control-dependencies.ts';
import type { StoreAccess } from '../base/store-access.ts';
import { mustHaveCluster } from '../cluster/cluster.ts';

const RECEIVERS_MAX = 20;
const URL_LENGTH_MAX = 2_048;
const NAME = /^[a-zA-Z0-9][\w.-]{0,62}$/;
const DELAY_DEFAULT_MS = 30_000;
const INTERVAL_DEFAULT_MS = 60_000;
const PERIOD_MIN_MS = 1_000;
const PERIOD_MAX_MS = 24 * 3_600_000;

export function notificationHandlers(
  access: StoreAccess,
  { clock, random }: Pick<ControlDependencies, 'clock' | 'random'>,
): RpcHandlers<NotificationsMethods> {
  return {
    addReceiver: async (request, context) => {
      const receiver = parseReceiver(request);
      return access.write(context, (view) => {
        if (view.get('receiver', receiver.id) !== undefined) {
          const remedy = `To replace it, first run "swarmctl notify rm ${receiver.id}".`;
          throw new RpcError('already-exists', `The receiver "${receiver.id}" already exists. ${remedy}`);
        }
        if (view.count('receiver') >= RECEIVERS_MAX) {
          const message = `The cluster has ${RECEIVERS_MAX} receivers, which is the limit. Remove one.`;
          throw new RpcError('resource-exhausted', message);
        }
        return { kind: 'change', change: writeOf('receiver', receiver), result: () => ({}) };
      });
    },

    listReceivers: async (_request, context) => ({
      receivers: (await access.read(context)).list('receiver').map(toStatus),
    }),

    removeReceiver: ({ name }, context) =>
      access.write(context, (view) => {
        const actions = [{ action: 'remove', kind: 'receiver', id: resolveReceiver(view, name).id } as const];
        return { kind: 'change', change: { preconditions: [], actions }, result: () => ({}) };
      }),

    testReceiver: async ({ name }, context) => {
      const before = await access.read(context);
      const tested = resolveReceiver(before, name);
      const message = toNotification({ began: [], resolved: [] }, random.objectId(), clock.wallTimeMs());
      const outcome = await sendRequest(toWebRequest(tested, message, mustHaveCluster(before)), context.signal);
      return access.write(context, (view) => {
        const receiver = withOutcome(resolveReceiver(view, name), message.id, outcome, clock.wallTimeMs());
        const change = updateOf('receiver', receiver);
        const { error, remedy } = outcome;
        return { kind: 'change', change, result: () => ({ error, ...(remedy !== undefined && { remedy }) }) };
      });
    },
  };
}

/** No error quotes the URL, or an invalid name, which may be a URL in the wrong place. */
function parseReceiver({ name, url, format, delayMs, intervalMs, imageUpdates }: AddReceiverRequest): Receiver {
  refuseInvalidName(name);
  if (url.length > URL_LENGTH_MAX) refuse(`The URL is longer than ${URL_LENGTH_MAX} characters.`);
  if (!/^https?:\/\/\S+$/i.test(url) || !URL.canParse(url)) {
    refuse('The URL is invalid. Expected one URL that begins with https:// or http://, without spaces.');
  }
  const isHeartbeat = format === 'heartbeat';
  if (isHeartbeat && delayMs !== undefined) refuse('A heartbeat has no delay. Set its interval instead.');
  if (isHeartbeat && imageUpdates) refuse('A heartbeat has no messages, so it cannot be told of images.');
  if (!isHeartbeat && intervalMs !== undefined) refuse('Only a heartbeat has an interval. Set the delay instead.');
  const periodMs = isHeartbeat ? (intervalMs ?? INTERVAL_DEFAULT_MS) : (delayMs ?? DELAY_DEFAULT_MS);
  if (periodMs < PERIOD_MIN_MS || periodMs > PERIOD_MAX_MS) {
    refuse(`The ${isHeartbeat ? 'interval' : 'delay'} must be between 1s and 24h.`);
  }
  const settings = { url, format, periodMs, ...(imageUpdates && { imageUpdates }) };
  return { id: name, meta: EMPTY_META, ...settings, reported: [], ended: [], outbox: [], droppedCount: 0 };
}

function refuseInvalidName(name: string): void {
  if (NAME.test(name)) return;
  refuse('The receiver\'s name is invalid. Use up to 63 letters, digits, "_", "." and "-", first a letter or a digit.');
}

function refuse(message: string): never {
  throw new RpcError('invalid-argument', message);
}

function resolveReceiver(view: StoreView, name: string): Receiver {
  refuseInvalidName(name);
  const receiver = view.get('receiver', name);
  if (receiver !== undefined) return receiver;
  throw new RpcError('not-found', `There is no receiver "${name}". See "swarmctl notify ls".`);
}

function toStatus({
  id,
  url,
  format,
  periodMs,
  lastAttempt,
  outbox,
  droppedCount,
  imageUpdates,
}: Receiver): ReceiverStatus {
  return {
    name: id,
    origin: new URL(url).origin,
    format,
    ...(format === 'heartbeat' ? { intervalMs: periodMs } : { delayMs: periodMs }),
    ...(lastAttempt && { lastAttempt }),
    waitingCount: outbox.length,
    droppedCount,
    ...(imageUpdates && { imageUpdates }),
  };
}
