import type { Command } from 'commander';
import type { Terminal } from '../../cli/terminal.ts';
import { addClusterUpdate } from './cluster-update.ts';
import { addInit } from './init.ts';
import { addJoin } from './join.ts';
import { addJoinToken } from './join-token.ts';
import { addLeave } from './leave.ts';

/** `swarmctl swarm …`: the commands that Docker groups under this word. */
export function addSwarm(program: Command, terminal: Terminal): void {
  const swarm = program
    .command('swarm')
    .description('Docker-compatible aliases for init, join, join-token, leave and cluster update');
  for (const add of [addInit, addJoin, addJoinToken, addLeave, addClusterUpdate]) add(swarm, terminal);
}
