import { EngineError } from '@skep/ports';
import type { EngineReply } from './engine-http.ts';

/** The engine creates its firewall chains only when it starts, and fails like this once they are gone. */
const CHAINS_MISSING =
  /iptables[^]*DOCKER[^]*(No chain\/target\/match|does not exist|Couldn't load target)|docker-bridges[^]*No such file/;
const CHAINS_MISSING_ADVICE =
  'Docker\'s firewall chains are missing, as after "nft flush ruleset" or a restart of nftables.service. ' +
  'Run "systemctl restart docker" on the node. The engine said: ';

/**
 * What the engine says went wrong, as an EngineError with its own words. `action` completes "cannot ...".
 *
 * 5xx other than 503 is terminal for a change: Docker answers 500 to what will not work by trying again (a port taken,
 * a runtime that refuses the container). An engine that is unavailable or starting counts as temporary, and so does one
 * that fails a read: that says nothing about the object.
 */
export function toEngineError(reply: EngineReply, action: string): EngineError {
  const said = engineMessage(reply);
  const message = `cannot ${action}: ${CHAINS_MISSING.test(said) ? CHAINS_MISSING_ADVICE : ''}${said}`;
  switch (reply.status) {
    case 400:
      return new EngineError('invalid', message, 'terminal');
    case 404:
      return new EngineError('not-found', message, 'terminal');
    case 403:
    case 409:
      return new EngineError('conflict', message, 'terminal');
    case 502:
    case 503:
    case 504:
      return new EngineError('unavailable', message, 'temporary');
    default:
      return new EngineError('failed', message, reply.changesNothing === true ? 'temporary' : 'terminal');
  }
}

/** The `message` of Docker's error body, or the body itself when it is not one. */
export function engineMessage(reply: EngineReply): string {
  try {
    const parsed = JSON.parse(reply.text) as { message?: unknown } | null;
    if (typeof parsed?.message === 'string') return parsed.message.trim();
  } catch {
    // Not JSON: a proxy in between, or an engine too broken to format its answer. Its text is still the best we have.
  }
  return reply.text.trim().slice(0, 500) || `status ${reply.status}`;
}
