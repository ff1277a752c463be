import { Command } from 'commander';

/** The group of what concerns no cluster; commands that stand in no other one fall into it. */
export const OWN_GROUP = 'This program:';

/** What the commands say of themselves, in groups, to be read without loading them; a test compares. */
const LISTED_COMMANDS = {
  'Start, join and leave a cluster:': [
    ['init [options]', 'start a new cluster, with the manager on this machine as its first'],
    ['join-token [options] <role>', 'show how a worker or a manager joins, or make a new token'],
    [
      'join [options] <address...>',
      'make this machine a node of a cluster; the token says whether as a worker or as a manager',
    ],
    ['leave [options]', 'end the part of this machine in its cluster'],
    ['rejoin [options] <address...>', 'let the worker on this machine find its cluster at other addresses'],
    ['swarm', 'init, join, join-token, leave and cluster update, under the names that Docker uses'],
  ],
  'Say what runs:': [
    ['service', 'say what the cluster runs'],
    ['stack', 'deploy Compose files, and see to what they have made'],
    ['apply [options]', 'create and change services and what they need so that all is as YAML files say'],
    ['run [options] <image> [args...]', 'run a container once somewhere in the cluster, and show what it prints'],
    ['job', 'see to jobs: services whose tasks run to their end'],
    ['task', 'look at single tasks'],
    ['plan [options]', 'show what changes would do, without making them'],
    ['why [options] <task>', 'explain where a task is, or why a service has the tasks that it has'],
  ],
  'What services use:': [
    ['network', 'networks that services and containers join'],
    ['secret', 'what only containers of certain services may know'],
    ['config', 'files for containers that are no secrets'],
    ['volume', 'storage that follows tasks from node to node, by CSI plugins'],
  ],
  'Look after the cluster:': [
    ['node', 'look at the machines of the cluster, and change what they are for'],
    ['cluster', 'look at the cluster, change its settings, rebalance it, back it up, and recover it'],
    ['info [options]', "show this node's role and, on a manager, the cluster's settings"],
    ['events [options]', 'show what changes in the cluster, as it does'],
    ['doctor', 'check the nodes and their network, and suggest remedies'],
  ],
  [OWN_GROUP]: [
    ['version [options]', "show swarmctl's version, and the manager's when one answers"],
    ['completion <shell>', 'print what makes a shell complete commands and flags'],
  ],
} as const;

/** Adds all commands as `swarmctl --help` lists them, and no more of them. */
export function listCommands(program: Command): Command {
  for (const [group, commands] of Object.entries(LISTED_COMMANDS)) {
    for (const [synopsis, description] of commands) {
      program.addCommand(new Command(synopsis).description(description).helpGroup(group));
    }
  }
  return program;
}

/** Puts commands that were loaded into the groups in which they are listed. */
export function groupCommands(program: Command): void {
  for (const [group, commands] of Object.entries(LISTED_COMMANDS)) {
    for (const [synopsis] of commands) {
      const name = synopsis.split(' ', 1)[0];
      program.commands.find((command) => command.name() === name)?.helpGroup(group);
    }
  }
}
