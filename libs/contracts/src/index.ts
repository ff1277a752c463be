export { descriptor } from './generated/descriptor.ts';
export { enums, messages, services } from './generated/shapes.ts';
// The one wildcard of the workspace: the list of names is generated too.
export type * from './generated/types-index.ts';
export type { FieldShape, MethodShape, Rpc, RpcShape, ServiceShape } from './rpc.ts';
