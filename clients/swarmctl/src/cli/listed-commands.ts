import { Command } from 'commander';

/** The help group for commands that do not involve a cluster, and the default group. */
export const OWN_GROUP = 'Other commands:';

/** Each command's usage and summary by group, so that the help loads no command. A test checks that they match. */
const LISTED_COMMANDS = {
  'Setup commands:': [
    ['init [options]', 'Create a cluster with this node as its first manager'],
    ['join-token [options] <role>', 'Show or rotate the join token for workers or managers'],
    ['join [options] <address...>', 'Join a cluster as a worker or a manager'],
    ['leave [options]', 'Leave the cluster'],
    ['rejoin [options] <address...>', 'Reconnect this worker to its cluster at new manager addresses'],
    ['set-address [options] <address>', 'Change the address that this node advertises'],
    ['import', 'Take over a Docker Compose project or a Docker Swarm on the same machines'],
    ['swarm', 'Docker-compatible aliases for init, join, join-token, leave and cluster commands'],
  ],
  'Workload commands:': [
    ['service', 'Manage services'],
    ['stack', 'Manage stacks deployed from Compose files'],
    ['apply [options]', 'Create or update services and their resources from YAML files'],
    ['run [options] <image> [args...]', 'Run a one-off container in the cluster and show its output'],
    ['exec [options] <task> <command...>', 'Run a command in a running task'],
    ['cp [options] <source> <destination>', 'Copy files between a task and this machine'],
    ['port-forward [options] <task> <port...>', 'Forward local TCP ports to a task'],
    ['job', 'Manage jobs'],
    ['task', 'List and inspect tasks'],
    ['plan [options]', 'Preview the effect of changes without applying them (dry run)'],
    ['why [options] <task>', 'Explain the placement of a task or the state of a service'],
  ],
  'Resource commands:': [
    ['network', 'Manage networks'],
    ['route', "Show services' domain names and failed requests, and retry certificates"],
    ['proxy', 'Manage the HTTPS proxy that serves routes'],
    ['secret', 'Manage secrets'],
    ['config', 'Manage configs'],
    ['volume', 'Manage local volumes and cluster volumes (CSI)'],
    ['image', 'Manage images'],
  ],
  'Cluster commands:': [
    ['node', 'Manage nodes'],
    ['cluster', 'Manage, back up and recover the cluster'],
    ['status [options]', "Show the cluster's problems, work in progress and a summary"],
    ['notify', 'Manage notifications about problems'],
    ['info [options]', 'Show information about this node and its cluster'],
    ['events [options]', 'Stream cluster events'],
    ['stats [options] [service...]', 'Show live CPU, memory and network usage, or the traffic of routes'],
    ['doctor', 'Diagnose node and network problems'],
  ],
  'Access commands:': [
    ['user', 'Manage users and their roles'],
    ['context', 'Manage connections to clusters'],
    ['audit [options]', 'Show who changed what, and what was denied'],
    ['dashboard [options]', 'Print a one-time login link for the web dashboard'],
  ],
  [OWN_GROUP]: [
    ['version [options]', 'Show the swarmctl and manager versions'],
    ['completion <shell>', 'Generate a shell completion script'],
  ],
} as const;

/** Adds stubs with only the text that `swarmctl --help` shows for each command. */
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
