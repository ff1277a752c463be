import { mustExist } from '@skep/base';
import type { Node } from '@skep/contracts';
import { hostnameOf } from '@skep/objects';
import { PREVIOUS_RELEASE } from '@skep/store';
import { CliError } from '../cli/cli-error.ts';
import { type ManagerEndpoint, withConnection } from '../client/connection.ts';
import { listNodes, READ } from '../client/listing.ts';
import { rememberManagers } from '../context/context-channel.ts';
import type { ChosenContext } from '../context/context-store.ts';
import { SshError } from '../ssh/root-process.ts';
import { quote } from '../ssh/root-shell.ts';
import { mustBeAdmin } from './admin.ts';
import { type AddOptions, admit } from './admit.ts';
import { installPackage, installWireguard, packageFor, runsPackage, stagePackage, untilAptIsFree } from './install.ts';
import { type Machine, SWARMCTL } from './machine.ts';
import { CACHE, JOINING_NOTE, type MachineFacts } from './machine-facts.ts';
import { findWrongMachine } from './node-address.ts';

/** Longer than `init` and `join` take to check the machine and to give up. */
const ENROL = { timeoutMs: 5 * 60_000 };

/** Makes a machine the first manager of a cluster, and saves the context. If it is a manager already, it only saves. */
export async function createCluster(machine: Machine, chosen: ChosenContext, options: AddOptions): Promise<void> {
  const { name, store } = chosen;
  if (options.role === 'worker') {
    throw new CliError('usage', 'There is no cluster to join, and the first machine is a manager. Leave out --role.');
  }
  let facts = await machine.readFacts();
  if (facts.identity?.role === 'worker') {
    const problem = `${machine.name} is a worker of cluster ${facts.identity.clusterId}, so no cluster was created.`;
    throw new CliError('failed', `${problem} To use that cluster, add one of its managers first.`);
  }
  const address = `ssh://${machine.name}`;
  const claim = { transport: 'ssh', clusterId: '', managerAddresses: [address] } as const;
  if (store.has(name)) mustBeClaimedFor(address, facts, chosen);
  if (facts.identity === undefined) {
    await install(machine, facts, options, { isEncrypted: true });
    // Before the cluster exists, so that no command beside or after this one creates a second.
    if (!store.create(name, claim)) mustBeClaimedFor(address, facts, chosen);
    options.progress.note(`${facts.hostname}: creating the cluster`);
    await enrol(machine, 'create the cluster', `${SWARMCTL} init --encrypt`, options).catch(async (error: unknown) => {
      if (!(error instanceof SshError) && (await machine.readFacts()).identity === undefined) store.remove(name);
      throw error;
    });
    facts = await machine.readFacts();
  } else if (facts.isJoining) {
    // This finishes an `init` that was cut off, and changes nothing after one that was not.
    await machine.attempt(`${SWARMCTL} init --encrypt`, ENROL);
  } else {
    options.progress.note(`${facts.hostname} already manages cluster ${facts.identity.clusterId}.`);
  }
  const { clusterId } = mustExist(facts.identity, 'the identity of a new manager');
  if (!store.has(name) || store.read(name).clusterId === '') store.write(name, { ...claim, clusterId });
  store.use(name);
  options.progress.note(`Saved the cluster as the context "${name}", which is now current.`);
  const onWait = (line: string): void => options.progress.note(line);
  await withConnection({ address, onWait }, (connection) => admit(connection, machine, facts, options));
}

/** Throws CliError unless an existing context is that of this machine's cluster, or of the one that it is to create. */
function mustBeClaimedFor(address: string, { identity }: MachineFacts, { name, store }: ChosenContext): void {
  const { clusterId, managerAddresses } = store.read(name);
  if (clusterId === '' ? managerAddresses.includes(address) : clusterId === identity?.clusterId) return;
  const remedy =
    clusterId === ''
      ? `Its cluster is being created on ${managerAddresses.join()}. Let that command finish or repeat it, ` +
        `or give it up with "swarmctl context rm ${name}".`
      : `To join its cluster, use "swarmctl --context ${name} node add".`;
  throw new CliError('failed', `The context "${name}" already exists, so no cluster was created. ${remedy}`);
}

/** Makes a machine a node of a cluster, unless it is one. */
export function joinCluster(machine: Machine, endpoint: ManagerEndpoint, options: AddOptions): Promise<void> {
  return withConnection(endpoint, async (connection) => {
    const { control } = connection;
    await mustBeAdmin(connection);
    const [{ cluster }, { tokens }, { nodes }] = await Promise.all([
      control.getCluster({}, READ),
      control.getJoinTokens({}, READ),
      listNodes(control),
    ]);
    let facts = await machine.readFacts();
    if (facts.identity === undefined) {
      const managers = nodes.flatMap(({ manager }) => (manager?.reachability === 'reachable' ? [manager.address] : []));
      await mustReach(machine, managers);
      await install(machine, facts, options, { isEncrypted: cluster.encryption?.enabled === true });
      options.progress.note(`${facts.hostname}: joining the cluster`);
      // Also a manager begins as a worker: Raft gets no member that the others may be unable to reach.
      const join = `SKEP_JOIN_TOKEN=${quote(tokens.worker)} ${SWARMCTL} join --paused ${managers.map(quote).join(' ')}`;
      await enrol(machine, 'join the cluster', join, options);
      facts = await machine.readFacts();
    } else {
      mustBeMember(machine, facts, cluster.id, nodes);
    }
    rememberMachine(endpoint, machine);
    await admit(connection, machine, facts, options);
  });
}

function mustBeMember(machine: Machine, facts: MachineFacts, clusterId: string, nodes: readonly Node[]): void {
  const node = nodes.find(({ id }) => id === facts.identity?.nodeId);
  const wrong = node && findWrongMachine(node, facts);
  if (node !== undefined && wrong === undefined) return;
  const problem =
    node !== undefined
      ? `is not node ${hostnameOf(node)}: ${wrong}`
      : facts.identity?.clusterId === clusterId
        ? 'has the state of a node that was removed from this cluster'
        : `belongs to another cluster, ${facts.identity?.clusterId}`;
  const remedy = 'Nothing was changed. To give up its state and its tasks, run "swarmctl leave" on it.';
  throw new CliError('failed', `${machine.name} ${problem}. ${remedy}`);
}

/** Names a manager's port that is closed, before anything is installed. */
async function mustReach(machine: Machine, managers: readonly string[]): Promise<void> {
  for (const manager of managers) {
    const [, host = '', port = ''] = /^\[?(.*?)]?:(\d+)$/.exec(manager) ?? [];
    const { code } = await machine.attempt(`timeout 10 bash -c ': < "/dev/tcp/$0/$1"' ${quote(host)} ${port}`);
    // Without bash, the join finds out.
    if (code === 0 || code === 127) continue;
    const remedy = `Open ${port}/tcp on that manager for this machine, and in any firewall between them.`;
    throw new CliError('failed', `${machine.name} cannot reach the manager at ${manager}. ${remedy}`);
  }
}

async function install(
  machine: Machine,
  facts: MachineFacts,
  options: AddOptions,
  { isEncrypted }: { readonly isEncrypted: boolean },
): Promise<void> {
  const { packages, progress } = options;
  const subject = facts.hostname;
  const chosen = packages && packageFor(machine.name, facts, packages);
  const build = chosen ?? facts.installed;
  if (build === undefined) {
    throw new CliError('usage', `Skep is not installed on ${machine.name}. Name its package with --package.`);
  }
  if (build.featureLevel < PREVIOUS_RELEASE.featureLevel) {
    const what = chosen?.file ?? `The Skep on ${machine.name}`;
    throw new CliError('usage', `${what} is too old for "node add". Name a current package with --package.`);
  }
  if (chosen !== undefined && !runsPackage(facts, chosen)) {
    const staged = await stagePackage(machine, chosen, { subject, isNew: true }, options);
    progress.note(`${subject}: installing Skep ${chosen.version} and what it needs`);
    await installPackage(machine, staged);
  }
  await untilAptIsFree(machine, subject, options);
  if (isEncrypted) await installWireguard(machine);
  await machine.run('start Skep', 'systemctl enable --quiet --now skep-worker');
}

/** Runs `init` or `join`, and passes on its warnings. */
async function enrol(machine: Machine, what: string, command: string, options: AddOptions): Promise<void> {
  const { advertiseAddress, progress } = options;
  const flag = advertiseAddress === undefined ? '' : ` --advertise-addr ${quote(advertiseAddress)}`;
  const script = `mkdir -p ${CACHE}; touch ${JOINING_NOTE}; ${command}${flag} 2>&1 > /dev/null`;
  const warnings = await machine.run(what, script, ENROL);
  for (const warning of warnings.split('\n').filter(Boolean)) progress.note(warning);
}

/** Adds the machine to an SSH context's addresses, as another way in for when it is a manager. */
function rememberMachine({ context }: ManagerEndpoint, machine: Machine): void {
  const saved = context?.store.read(context.name);
  if (context === undefined || saved === undefined || !('transport' in saved)) return;
  rememberManagers(context, saved, [...new Set([...saved.managerAddresses, `ssh://${machine.name}`])]);
}
