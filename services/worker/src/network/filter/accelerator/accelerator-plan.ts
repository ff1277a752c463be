import type { AttachedProgram } from '@skep/adapter-iproute';
import type { NetworkService, NetworkState } from '@skep/contracts';
import { firstTurn } from '../../model/spread.ts';

// The same numbers as in accelerator.c.
const REPLICAS_MAX = 64;
const SERVICES_MAX = 8_192;

/** The programs of accelerator.c, and where on a cgroup each belongs. */
export const HOOKS: ReadonlyMap<string, string> = new Map([
  ['skep_connect4', 'connect4'],
  ['skep_sendmsg4', 'sendmsg4'],
  ['skep_recvmsg4', 'recvmsg4'],
  ['skep_getpeer4', 'getpeername4'],
]);

/** The map in accelerator.c from virtual IPs to their backends. */
export const SERVICES_MAP = 'services';

/** The length in hex text of a value's round-robin counter. The BPF program changes it, so it is not compared. */
const TURN_LENGTH = 4 * 3;

/**
 * The entries of the accelerator's map, one for each service that it can balance exactly as nftables would. The others
 * are left to nftables: services without replicas (which refuse connections at once), with session affinity or weights,
 * or with more replicas than an entry holds.
 */
export function computeEntries(state: NetworkState, nodeId: string): Map<string, string> {
  const services = state.networks.flatMap((network) => network.services).filter(isSimple);
  return new Map(
    services.slice(0, SERVICES_MAX).map(({ virtualIp, backends }) => {
      const turn = firstTurn(`${nodeId}#${virtualIp}#${backends.join()}`, backends.length);
      const addresses = Array.from({ length: REPLICAS_MAX }, (_, index) => addressBytes(backends[index] ?? '0.0.0.0'));
      return [addressBytes(virtualIp), [numberBytes(turn), numberBytes(backends.length), ...addresses].join(' ')];
    }),
  );
}

function isSimple({ mode, virtualIp, backends, balancing }: NetworkService): boolean {
  if (mode !== 'vip' || virtualIp === '' || backends.length === 0 || backends.length > REPLICAS_MAX) return false;
  return balancing?.sessionAffinity !== 'client-address' && new Set(balancing?.weights).size <= 1;
}

/** bpftool's commands that make the map's entries the desired ones. Each is replaced in one step. */
export function planEntries(
  map: number,
  wanted: ReadonlyMap<string, string>,
  present: ReadonlyMap<string, string>,
): string[] {
  const gone = [...present.keys()].filter((key) => !wanted.has(key));
  const changed = [...wanted].filter(
    ([key, value]) => value.slice(TURN_LENGTH) !== present.get(key)?.slice(TURN_LENGTH),
  );
  return [
    // Delete first, to make room in the map.
    ...gone.map((key) => `map delete id ${map} key hex ${key}`),
    ...changed.map(([key, value]) => `map update id ${map} key hex ${key} value hex ${value}`),
  ];
}

/**
 * The bpftool commands that leave exactly the `wanted` Skep programs attached to a cgroup. Programs of an earlier
 * worker are recognised by name and detached. Other software's programs are left alone.
 */
export function planAttachment(
  controlGroup: string,
  attached: readonly AttachedProgram[],
  wanted: ReadonlyMap<string, number>,
): string[] {
  const ours = attached.filter((program) => program.controlGroup === controlGroup && HOOKS.has(program.name));
  const present = new Set(ours.map(({ id }) => id));
  const kept = new Set(wanted.values());
  return [
    ...ours.filter(({ id }) => !kept.has(id)).map(({ id, name }) => command('detach', controlGroup, name, id)),
    ...[...wanted]
      .filter(([, id]) => !present.has(id))
      .map(([name, id]) => `${command('attach', controlGroup, name, id)} multi`),
  ];
}

function command(verb: 'attach' | 'detach', controlGroup: string, program: string, id: number): string {
  return `cgroup ${verb} ${controlGroup} ${HOOKS.get(program)} id ${id}`;
}

/** In network byte order. */
function addressBytes(address: string): string {
  return toHex(address.split('.').map(Number));
}

/** Little-endian, like the processors that the BPF program is compiled for. */
function numberBytes(value: number): string {
  return toHex([value & 0xff, (value >>> 8) & 0xff, (value >>> 16) & 0xff, value >>> 24]);
}

function toHex(bytes: readonly number[]): string {
  return bytes.map((byte) => byte.toString(16).padStart(2, '0')).join(' ');
}
