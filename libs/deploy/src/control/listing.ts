import type { Network, Node, Service, ServiceStatus, Task, TaskState, Volume } from '@skep/contracts';
import { STACK_LABEL } from '@skep/objects';
import { type Control, READ } from './control.ts';
import { failedWith } from './failed-call.ts';

/** How often a listing restarts because the manager no longer has its version. */
const LISTING_ATTEMPTS_MAX = 5;

/** Reads all pages of a listing, which are of one version. */
export async function readPages<Page extends { readonly nextPageToken?: string }>(
  read: (pageToken: string) => Promise<Page>,
): Promise<readonly Page[]> {
  for (let attempt = 1; ; attempt += 1) {
    try {
      return await readOnce(read);
    } catch (error) {
      if (attempt === LISTING_ATTEMPTS_MAX || !failedWith(error, 'out-of-range')) throw error;
    }
  }
}

async function readOnce<Page extends { readonly nextPageToken?: string }>(
  read: (pageToken: string) => Promise<Page>,
): Promise<readonly Page[]> {
  const pages: Page[] = [];
  let pageToken = '';
  do {
    const page = await read(pageToken);
    pages.push(page);
    pageToken = page.nextPageToken ?? '';
  } while (pageToken !== '');
  return pages;
}

export interface ListedService {
  readonly service: Service;
  readonly status: ServiceStatus;
}

export interface ServiceSelection {
  /** Default: the services of all stacks and of none. */
  readonly stack?: string;
  readonly withStates?: true;
  /** Every status counts no tasks, which spares the manager going through them. */
  readonly withoutStatuses?: true;
}

export async function listServices(
  control: Control,
  { stack, ...options }: ServiceSelection = {},
): Promise<readonly ListedService[]> {
  const labels = stack === undefined ? {} : { [STACK_LABEL]: stack };
  const pages = await readPages((pageToken) =>
    control.listServices({ references: [], labels, pageSize: 0, pageToken, ...options }, READ),
  );
  return pages.flatMap((page) =>
    page.services.map((service, index) => ({
      service,
      status: page.statuses[index] ?? { serviceId: service.id, runningTasks: 0, desiredTasks: 0 },
    })),
  );
}

export interface TaskSelection {
  readonly services?: readonly string[];
  readonly nodes?: readonly string[];
  readonly desiredStates?: readonly TaskState[];
}

export async function listTasks(control: Control, selection: TaskSelection): Promise<readonly Task[]> {
  const { services = [], nodes = [], desiredStates = [] } = selection;
  const pages = await readPages((pageToken) =>
    control.listTasks({ services, nodes, desiredStates, pageSize: 0, pageToken }, READ),
  );
  return pages.flatMap((page) => page.tasks);
}

export async function listNetworks(control: Control): Promise<readonly Network[]> {
  const pages = await readPages((pageToken) => control.listNetworks({ pageSize: 0, pageToken }, READ));
  return pages.flatMap((page) => page.networks);
}

export async function listVolumes(control: Control): Promise<readonly Volume[]> {
  const pages = await readPages((pageToken) => control.listVolumes({ pageSize: 0, pageToken }, READ));
  return pages.flatMap((page) => page.volumes);
}

export interface ListedNodes {
  readonly nodes: readonly Node[];
  /** The node of the manager that answered. */
  readonly selfNodeId: string;
}

export async function listNodes(control: Control): Promise<ListedNodes> {
  const pages = await readPages((pageToken) => control.listNodes({ pageSize: 0, pageToken }, READ));
  return { nodes: pages.flatMap((page) => page.nodes), selfNodeId: pages[0]?.selfNodeId ?? '' };
}
