// The SSH agents that a build may ask for signatures. No private key leaves this machine.
import { spawn } from 'node:child_process';
import { stat } from 'node:fs/promises';
import { connect } from 'node:net';
import { createInterface } from 'node:readline';
import { messageOf } from '@skep/base';
import type { StackBuild } from '@skep/compose';
import type { Environment } from '@skep/compose/values';
import type { SessionCall } from './build-files.ts';
import { decodeMessage, encodeMessage } from './buildkit-messages.ts';

const AGENT_DEADLINE_MS = 10_000;
/** Ends the agent when its input closes, so the agent does not outlive a swarmctl that is killed. */
const HOLD_KEY = `trap 'kill "$SSH_AGENT_PID"' EXIT PIPE; ssh-add - <"$0" && echo "$SSH_AUTH_SOCK" && read -r _`;

/** The sockets by ID, usable until `ended` aborts. A missing agent is a warning, because SSH mounts are optional. */
export async function openAgents(
  ssh: StackBuild['ssh'],
  { environment, warn }: { readonly environment: Environment; readonly warn: (text: string) => void },
  ended: AbortSignal,
): Promise<ReadonlyMap<string, string>> {
  const sockets = new Map<string, string>();
  for (const { id, path = environment['SSH_AUTH_SOCK'] } of ssh) {
    try {
      if (!path) throw new Error('SSH_AUTH_SOCK is not set');
      sockets.set(id, (await stat(path)).isSocket() ? path : await startAgent(path, environment, ended));
    } catch (error) {
      const remedy = `Add the key to your ssh-agent and write "${id}", or name a key file with "${id}=PATH".`;
      warn(`the build has no SSH agent "${id}": ${messageOf(error)}. ${remedy}`);
    }
  }
  return sockets;
}

function startAgent(keyPath: string, { PATH, HOME }: Environment, ended: AbortSignal): Promise<string> {
  // Without a terminal or a display, ssh-add cannot wait for a passphrase.
  const child = spawn('ssh-agent', ['sh', '-c', HOLD_KEY, keyPath], {
    env: { PATH, HOME },
    detached: true,
    stdio: ['pipe', 'pipe', 'ignore'],
  });
  ended.addEventListener('abort', () => child.stdin.destroy());
  return new Promise((resolve, reject) => {
    const fail = (reason: string) => (): void => reject(new Error(reason));
    setTimeout(fail(`ssh-agent did not load ${keyPath} in time`), AGENT_DEADLINE_MS).unref();
    child.once('error', fail("a key file needs OpenSSH's ssh-agent, which is not installed"));
    child.once('exit', fail(`${keyPath} has a passphrase, or is not a readable private key`));
    createInterface({ input: child.stdout }).once('line', resolve);
  });
}

/** Joins one connection of a build step to the agent. */
export async function forwardAgent({ messages, send }: SessionCall, socketPath: string): Promise<void> {
  const agent = connect(socketPath);
  const ask = async (): Promise<void> => {
    for await (const message of messages) agent.write(decodeMessage<{ data: Uint8Array }>('Bytes', message).data);
    agent.end();
  };
  ask().catch((error: Error) => agent.destroy(error));
  for await (const data of agent as AsyncIterable<Buffer>) await send(encodeMessage('Bytes', { data }));
}
