// Generated from proto/ by `npm run contracts`. Do not edit.

import type { Rpc } from '../rpc.ts';
import type { Annotations, Meta } from './types.ts';

/** Callers: admins, except for GetCaller. FAILED_PRECONDITION until every manager supports users. */
export interface UsersMethods {
  /** Creates a user, and signs a certificate for its key. ALREADY_EXISTS if the name is taken. */
  readonly createUser: Rpc<'one-one', CreateUserRequest, CreateUserResponse>;
  /** Lists all users, ordered by ID. */
  readonly listUsers: Rpc<'one-one', ListUsersRequest, ListUsersResponse>;
  /** Replaces a user's spec, and optionally its certificate. The user's open streams end. ABORTED on a version conflict. */
  readonly updateUser: Rpc<'one-one', UpdateUserRequest, UpdateUserResponse>;
  /** Removes a user. Its certificate is refused from then on, and its open streams end. */
  readonly removeUser: Rpc<'one-one', RemoveUserRequest, RemoveUserResponse>;
  /** Returns who the caller is, and where the managers are. Any role may call it. */
  readonly getCaller: Rpc<'one-one', GetCallerRequest, GetCallerResponse>;
}

/** Each role includes the ones before it. */
export type UserRole =
  /** Reads state and logs, without tokens, keys or environment values. */
  | 'viewer'
  /** Also deploys, scales and execs, but nothing that amounts to root on a node. */
  | 'operator'
  /** May do everything that the operator API offers. */
  | 'admin';

export interface UserSpec {
  readonly annotations: Annotations;
  readonly role: UserRole;
  /** The stacks that a viewer or operator is limited to. Empty for no limit. */
  readonly stacks: readonly string[];
  /** When the user's certificate stops being accepted. Absent for never. */
  readonly expiresAtMs?: number;
}

export interface User {
  readonly id: string;
  readonly meta: Meta;
  readonly spec: UserSpec;
  /** SHA-256 of the only certificate that is accepted for this user, in lower-case hexadecimal. */
  readonly certificateFingerprint: string;
}

/** What a client needs besides its private key. */
export interface UserCredentials {
  /** PEM. */
  readonly certificate: string;
  /** The roots to verify managers with, in PEM. */
  readonly rootCertificate: string;
  readonly clusterId: string;
  /** host:port of every manager's cluster port. */
  readonly managerAddresses: readonly string[];
}

export interface CreateUserRequest {
  readonly spec: UserSpec;
  /** An ECDSA P-256 public key in PEM (SubjectPublicKeyInfo). */
  readonly publicKey: string;
}

export interface CreateUserResponse {
  readonly user: User;
  readonly credentials: UserCredentials;
}

export type ListUsersRequest = Readonly<Record<never, never>>;

export interface ListUsersResponse {
  readonly users: readonly User[];
}

export interface UpdateUserRequest {
  readonly userId: string;
  readonly versionIndex: number;
  /** The name cannot change. */
  readonly spec: UserSpec;
  /** A new key to certify. The previous certificate is then refused. */
  readonly publicKey?: string;
}

export interface UpdateUserResponse {
  readonly user: User;
  /** Present if the request had a key. */
  readonly credentials?: UserCredentials;
}

export interface RemoveUserRequest {
  /** Name, ID or ID prefix. */
  readonly reference: string;
}

export interface RemoveUserResponse {
  readonly userId: string;
}

export interface GetCallerRequest {
  /** Answer from this manager's state, even without a quorum. */
  readonly stale?: boolean;
}

export interface GetCallerResponse {
  /** A user's name, or "local" for the local socket. */
  readonly name: string;
  readonly role: UserRole;
  readonly stacks: readonly string[];
  readonly expiresAtMs?: number;
  /** host:port of every manager's cluster port. */
  readonly managerAddresses: readonly string[];
}
