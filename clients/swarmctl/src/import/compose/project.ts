// A Docker Compose project as its node's engine has it.
import { nameSome } from '@skep/base';
import { COMPOSE_LABELS, hasWorker, hostnameOf, ONE_OFF_LABEL } from '@skep/objects';
import { CliError } from '../../cli/cli-error.ts';
import { escapeLine } from '../../cli/escape.ts';
import type { Connection } from '../../client/connection.ts';
import { listNodes } from '../../client/listing.ts';
import { get, NodeEngine } from '../engines.ts';
import type { ImportRecord, OldNetwork } from './record.ts';

/** The first pass of a copy is a single call. */
const CALL_DEADLINE_MS = 48 * 3_600_000;
const NAMED_MAX = 10;

type Labels = Readonly<Record<string, string>>;

export interface EngineMount {
  readonly Type: string;
  readonly Name?: string;
  readonly Source: string;
  readonly Destination: string;
  readonly RW: boolean;
}

interface ProcessConfig {
  readonly Env?: readonly string[] | null;
  readonly Entrypoint?: readonly string[] | null;
  readonly Cmd?: readonly string[] | null;
  readonly User?: string;
  readonly Healthcheck?: { readonly Test?: readonly string[] } | null;
}

export interface ContainerJson {
  readonly Id: string;
  readonly Name: string;
  readonly Image: string;
  readonly State: {
    readonly Running: boolean;
    readonly Restarting: boolean;
    readonly Pid: number;
    readonly ExitCode: number;
    readonly Health?: { readonly Status: string };
  };
  readonly Config: ProcessConfig & { readonly Image: string; readonly Labels: Labels };
  readonly HostConfig: {
    readonly RestartPolicy: object;
    readonly PortBindings: Readonly<Record<string, readonly Record<'HostIp' | 'HostPort', string>[] | null>> | null;
  };
  readonly Mounts: readonly EngineMount[];
  readonly NetworkSettings: {
    readonly Networks: Readonly<Record<string, Readonly<Record<string, unknown>>>> | null;
  };
}

interface ImageJson {
  readonly RepoDigests: readonly string[] | null;
  readonly Config: ProcessConfig | null;
}

export interface Container extends ContainerJson {
  readonly name: string;
  /** The name that its service has in a stack. */
  readonly service: string;
  /** These two are as they were before the import. */
  readonly runs: boolean;
  readonly restartPolicy: object;
  /** Undefined if the engine no longer has the image. */
  readonly image: ImageJson | undefined;
}

export interface ListedContainer extends Pick<ContainerJson, 'Id' | 'Mounts' | 'NetworkSettings'> {
  readonly Names: readonly string[];
  readonly State: string;
  readonly Labels: Labels;
}

export interface ComposeProject {
  readonly name: string;
  readonly engine: NodeEngine;
  /** Where the node has its files. */
  readonly folder: string;
  /** Ordered by replica. */
  readonly containers: readonly Container[];
  /** The networks that Compose has created for the project. */
  readonly networks: readonly OldNetwork[];
  /** The node's other containers, including those of "docker compose run". */
  readonly others: readonly ListedContainer[];
}

/** Finds the project's node and containers. A `record` names the node, and has the settings from before the import. */
export async function findProject(
  connection: Connection,
  name: string,
  record: ImportRecord | undefined,
): Promise<ComposeProject> {
  const { nodes } = await listNodes(connection.control);
  const asked = nodes.filter((node) => (record ? node.id === record.nodeId : node.status.state === 'ready'));
  const answers = await Promise.all(
    asked.filter(hasWorker).map(async (node) => {
      const engine = new NodeEngine(connection, node.id, hostnameOf(node), CALL_DEADLINE_MS);
      const all = await get<readonly ListedContainer[]>(engine, '/containers/json?all=1');
      return { engine, all, own: all.filter((one) => projectOf(one) === name) };
    }),
  );
  const running = answers.filter(({ own }) => own.some(({ State }) => State === 'running'));
  const [found, ...more] = running.length > 0 ? running : answers.filter(({ own }) => record ?? own.length > 0);
  if (found === undefined) {
    const names = [...new Set(answers.flatMap(({ all }) => all.flatMap((one) => projectOf(one) ?? [])))].sort();
    const remedy = names.length === 0 ? 'Add its server to the cluster' : `Name one of: ${nameSome(names, NAMED_MAX)}`;
    throw new CliError('failed', escapeLine(`No node that is ready has the Compose project ${name}. ${remedy}.`));
  }
  if (more.length > 0) {
    const hosts = [found, ...more].map(({ engine }) => engine.name).join(' and ');
    throw new CliError('failed', `The nodes ${hosts} each have a project ${name}. Leave only one of them running.`);
  }
  const { engine, all, own } = found;
  const containers = await Promise.all(own.map(({ Id }) => readContainer(engine, name, Id, record)));
  const numberOf = ({ Config }: Container): number => Number(Config.Labels[COMPOSE_LABELS.number]);
  const query = { filters: JSON.stringify({ label: [`${COMPOSE_LABELS.project}=${name}`] }) };
  const networks = [...(record?.networks ?? []), ...(await engine.json<OldNetwork[]>({ path: '/networks', query }))];
  return {
    name,
    engine,
    folder: containers[0]?.Config.Labels[COMPOSE_LABELS.folder] ?? "the project's folder",
    containers: containers.sort((a, b) => numberOf(a) - numberOf(b)),
    networks: [...new Map(networks.map((one) => [one.Name, toOldNetwork(one)])).values()],
    others: all.filter((one) => !own.includes(one)),
  };
}

/** Any container of an image that Compose has built inherits the project's label, but not that of a replica. */
function projectOf({ Labels }: ListedContainer): string | undefined {
  return Labels[ONE_OFF_LABEL] === 'False' ? Labels[COMPOSE_LABELS.project] : undefined;
}

async function readContainer(
  engine: NodeEngine,
  project: string,
  id: string,
  record: ImportRecord | undefined,
): Promise<Container> {
  const json = await get<ContainerJson>(engine, `/containers/${id}/json`);
  const name = json.Name.slice(1);
  const before = record?.containers.find((one) => one.name === name);
  return {
    ...json,
    name,
    service: `${project}_${json.Config.Labels[COMPOSE_LABELS.service]}`.replaceAll('.', '-'),
    runs: json.State.Running || before?.runs === true,
    restartPolicy: before?.restartPolicy ?? json.HostConfig.RestartPolicy,
    image: await engine.find<ImageJson>({ path: `/images/${json.Image}/json` }),
  };
}

function toOldNetwork(network: OldNetwork): OldNetwork {
  const { Name, Driver, Internal, Attachable, EnableIPv6, IPAM, Options, Labels } = network;
  return { Name, Driver, Internal, Attachable, EnableIPv6, IPAM, Options, Labels };
}

export function networksOf({ NetworkSettings }: Pick<ContainerJson, 'NetworkSettings'>): readonly string[] {
  return Object.keys(NetworkSettings.Networks ?? {});
}
