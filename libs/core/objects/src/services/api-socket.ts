import type { ContainerSpec } from '@skep/contracts';

/** The container label that asks for a read-only Docker API socket. A label, so that any Docker client can set it. */
export const API_SOCKET_LABEL = 'com.skep.api-socket';

type Labels = ContainerSpec['labels'];

export function asksForApiSocket({ labels }: Pick<ContainerSpec, 'labels'>): boolean {
  return labels[API_SOCKET_LABEL] === 'true';
}

/** The labels with the socket turned on or off; unchanged for undefined. */
export function withApiSocket(labels: Labels, isEnabled: boolean | undefined): Labels {
  if (isEnabled === undefined) return labels;
  const others = Object.fromEntries(Object.entries(labels).filter(([name]) => name !== API_SOCKET_LABEL));
  return isEnabled ? { ...others, [API_SOCKET_LABEL]: 'true' } : others;
}
