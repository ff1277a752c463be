/** The data plane of this node cannot be brought to what is asked for. */
export class NetworkAgentError extends Error {
  override readonly name = 'NetworkAgentError';
  /**
   * `no-such-address`: the advertised address is on no device. `not-ready`: what a task waits for did not come in time.
   * `incomplete`: some containers or devices are not as they should be; the agent goes on trying.
   */
  readonly code: 'no-such-address' | 'not-ready' | 'no-ipv6' | 'no-encryption' | 'no-isolation' | 'incomplete';

  constructor(code: NetworkAgentError['code'], message: string, options?: ErrorOptions) {
    super(message, options);
    this.code = code;
  }
}
