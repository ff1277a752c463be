import type { RoutingCredentials } from '@skep/assignments';
import type {
  ContainerAttachment,
  NetworkState,
  NodeAnswer,
  MachineUsage,
  NodeDescription,
  NodeDirectives,
  NodeFiles,
  NodeQuestion,
  ProxyAcknowledgement,
  SessionRequest,
  SessionResponse,
  Task,
  TaskUsage,
  TrafficReport,
} from '@skep/contracts';

/** One open stream to a manager. Every failure shows as a rejection of `write` or of the iteration. */
export interface DispatcherStream {
  write(request: SessionRequest): Promise<void>;
  readonly responses: AsyncIterable<SessionResponse>;
  /** Ends it at once, on both sides. */
  cancel(): void;
}

/** Opens streams to managers. */
export interface DispatcherConnector {
  connect(address: string): DispatcherStream;
}

/** Where the assignments of a session go. */
export interface AssignmentSink {
  takeSet(tasks: readonly Task[]): void;
  takeChange(updated: readonly Task[], removedTaskIds: readonly string[]): void;
  /** The managers have removed this node, and replaced its tasks. Called again at each attempt to register. */
  takeRemoval(): void;
  takeDirectives(directives: NodeDirectives): void;
  takeFiles(files: NodeFiles): void;
  /** Secrets and configs whose contents need not be sent. */
  retainedFileIds(): readonly string[];
}

/** Receives a session's network states, and reports when each has been applied. */
export interface NetworkSink {
  /**
   * Takes the whole state of the node's networks. Within a session, each unchanged part (a network, a list, an
   * endpoint, a service, a port) is the same object as in the previous state, so it can be compared by identity.
   */
  applyState(state: NetworkState): void;
  onAcknowledge(listener: (version: number) => void): void;
}

/** The node's proxy, as a session sees it. Its routes are part of the network state. */
export interface ProxySink {
  /** Called just before the network state that the credentials belong to is applied. */
  takeCredentials(credentials: RoutingCredentials): void;
  onAcknowledge(listener: (acknowledgement: ProxyAcknowledgement) => void): void;
}

/** Receives the leader's requests to this node, other than assignments. Rejects with the reason for a failure. */
export interface NodeRequestSink {
  answer(question: NodeQuestion, signal: AbortSignal): Promise<Omit<NodeAnswer, 'questionId'>>;
}

/** The node's containers that are not tasks, in networks of the cluster. */
export interface ContainerSource {
  /** Undefined until the node has first listed its containers. */
  readonly attachments: readonly ContainerAttachment[] | undefined;
  /** Called whenever they have changed. There is one listener: the session of the moment. */
  onChange(listener: () => void): void;
}

/** What the node's containers use, and what its proxy answers. */
export interface UsageSource {
  /** Returns as many unsent samples as fit in one report, and marks them as sent. */
  takeUnsent(): readonly TaskUsage[];
  takeUnsentMachine(): MachineUsage | undefined;
  takeUnsentTraffic(): readonly TrafficReport[];
  /** Drops what has not been sent. Called when a new session begins. */
  forgetUnsent(): void;
  /** Called whenever there is something to send. There is one listener: the session of the moment. */
  onReport(listener: () => void): void;
}

/** Says what the node is and has. May be slow, and may fail while the engine is unavailable. */
export type DescribeNode = (signal: AbortSignal) => Promise<NodeDescription>;

/** How a session came to its end. */
export type SessionEnd =
  | { readonly kind: 'redirected'; readonly leaderAddress: string }
  /** `registered`: whether the manager had accepted the registration before the session was lost. */
  | { readonly kind: 'lost'; readonly registered: boolean; readonly reason: string };

/** The session cannot go on. */
export class SessionError extends Error {
  override readonly name = 'SessionError';
  readonly code: 'silent' | 'out-of-step' | 'ended';

  constructor(code: SessionError['code'], message: string) {
    super(message);
    this.code = code;
  }
}
