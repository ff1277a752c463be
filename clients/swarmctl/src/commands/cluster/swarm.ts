import type { Command } from 'commander';
import type { Terminal } from '../../cli/terminal.ts';
import { addClusterUnlock, addClusterUnlockKey } from './cluster-autolock.ts';
import { addClusterCa } from './cluster-ca.ts';
import { addClusterUpdate } from './cluster-update.ts';
import { addInit } from './init.ts';
import { addJoin } from './join.ts';
import { addJoinToken } from './join-token.ts';
import { addLeave } from './leave.ts';

/** `swarmctl swarm …`: the commands that Docker groups under this word. */
export function addSwarm(program: Command, terminal: Terminal): void {
  const swarm = program
    .command('swarm')
    .description('Docker-compatible aliases for init, join, join-token, leave and cluster commands');
  const clusterCommands = [addClusterCa, addClusterUpdate, addClusterUnlock, addClusterUnlockKey];
  for (const add of [addInit, addJoin, addJoinToken, addLeave, ...clusterCommands]) add(swarm, terminal);
}
