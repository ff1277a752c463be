import type { MemberAddress } from '@skep/adapter-manager-state';
import { SystemClock, SystemRandom } from '@skep/adapter-system';
import type { RaftNodeOptions } from '@skep/manager/raft-node';
import type { Logger, RaftTransport } from '@skep/ports';
import { FEATURE_LEVEL_SUPPORTED } from '@skep/store';

/** The one manager of benchmarks that need no others. */
export const LONE_MEMBER: MemberAddress = {
  raftId: '00000000000000aa',
  nodeId: 'full',
  address: 'full:2377',
  featureLevel: FEATURE_LEVEL_SUPPORTED,
};

export const DATA_KEY = new Uint8Array(32).fill(1);

/** Nothing waits on the way to a member that does not exist. */
export const noTransport: RaftTransport = {
  setPeers: () => {},
  send: () => {},
  sendSnapshot: async () => {},
  isConnected: () => false,
  close: async () => {},
};

const logger: Logger = { debug: () => {}, info: () => {}, warn: () => {}, error: () => {}, child: () => logger };

/** A manager with its real log on the disk, that nobody else can be reached from. */
export function loneNode(stateDirectory: string, self: RaftNodeOptions['self']): RaftNodeOptions {
  return {
    stateDirectory,
    dataKey: DATA_KEY,
    self,
    createTransport: () => noTransport,
    clock: new SystemClock(),
    random: new SystemRandom(),
    logger,
  };
}
