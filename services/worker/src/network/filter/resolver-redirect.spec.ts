import { expect, it } from 'vitest';
import { engineNetworkOf, GATEWAY_NETWORK } from '../model/data-plane-names.ts';
import { NETWORK_AGENT_DEFAULTS } from '../model/defaults.ts';
import { resolverPathOf } from './resolver-redirect.ts';

const open = { networkId: 'open', gateway: '10.64.0.1', internal: false };
const inner = { networkId: 'inner', gateway: '10.64.1.1', internal: true };
const onGateway = { [GATEWAY_NETWORK]: '10.199.0.5' };
const onOpen = { [engineNetworkOf(open)]: '10.64.0.5' };
const onInner = { [engineNetworkOf(inner)]: '10.64.1.5' };
const byGateway = { server: '10.199.0.1', client: '10.199.0.5' };
const byInner = { server: '10.64.1.1', client: '10.64.1.5' };

it.each([
  ['no overlay', onGateway, byGateway],
  ['an open and an internal network', { ...onGateway, ...onOpen, ...onInner }, byGateway],
  ['an internal network', onInner, byInner],
  ['an internal network and a published port', { ...onGateway, ...onInner }, byInner],
  ['a network of its engine too', { ...onGateway, ...onOpen, local: '172.18.0.2' }, undefined],
])('finds the way from 127.0.0.11 to the worker for a container with %s', (_what, addresses, path) => {
  expect(resolverPathOf({ addresses }, { networks: [open, inner] }, NETWORK_AGENT_DEFAULTS.ranges)).toEqual(path);
});
