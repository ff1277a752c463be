/** This node's data plane cannot be set up as requested. */
export class NetworkAgentError extends Error {
  override readonly name = 'NetworkAgentError';
  /**
   * `no-such-address`: no device has the advertised address. `not-ready`: a task's networks were not ready in time.
   * `incomplete`: some containers or devices could not be set up, and the agent keeps retrying.
   */
  readonly code: 'no-such-address' | 'not-ready' | 'no-ipv6' | 'no-encryption' | 'no-isolation' | 'incomplete';

  constructor(code: NetworkAgentError['code'], message: string, options?: ErrorOptions) {
    super(message, options);
    this.code = code;
  }
}
