import { randomBytes } from 'node:crypto';
import { Controller, Delete, Get, Param, Post } from '@nestjs/common';
import type { RegistryCredentials, Service, ServiceSpec, UpdateServiceResponse } from '@skep/contracts';
import {
  awaitsEndpoint,
  DockerError,
  findPortConflict,
  formatService,
  outOfSequence,
  parseRegistryAuth,
  parseServiceSpec,
  parseServiceUpdate,
  parseVersion,
  previousVersion,
  SERVICE_FILTERS,
  serviceFilter,
  withFileVersions,
  withGeneratedName,
} from '@skep/docker-api';
import { serviceWarningsOf } from '@skep/deploy/control';
import { isPredefinedNetwork, STACK_LABEL } from '@skep/objects';
import { RpcError } from '@skep/ports';
import { filterInSlices, listServices } from '../../engine-operations/lists.ts';
import { Call, DockerCall } from '../docker-call.ts';
import { about, hasCode } from './errors.ts';
import { versionsFor } from './file-versions.ts';
import { Formats } from './formats.ts';
import { noteServiceList, withinDeploy } from './stack-deploys.ts';
import { pinStackImage } from './stack-image.ts';
import { withShownMonitor, withStoredMonitor } from './shown-monitor.ts';

const ALLOCATION_WAIT_MS = 2000;
const ALLOCATION_POLL_MS = 10;

@Controller('services')
export class ServicesController {
  private readonly formats: Formats;

  constructor(formats: Formats) {
    this.formats = formats;
  }

  @Get()
  async list(@Call() call: DockerCall): Promise<void> {
    const filters = call.filters(SERVICE_FILTERS);
    const matches = serviceFilter(filters);
    noteServiceList(call.request.socket, [...(filters.get('label') ?? [])]);
    const withStatuses = call.flag('status');
    const { services: all, statuses } = await listServices(call, { withStatuses });
    const { networks, ...writers } = await this.formats.current(call);
    const services = filters.size === 0 ? all : await filterInSlices(all, matches);
    if (!withStatuses) return writers.services.reply(call, services, (one) => formatService(one, networks));
    const statusOf = new Map(all.map((service, index) => [service, statuses[index]]));
    await writers.servicesWithStatus.reply(
      call,
      services,
      (service) => formatService(service, networks, statusOf.get(service)),
      (service) => {
        const status = statusOf.get(service);
        return `${status?.runningTasks} ${status?.desiredTasks} ${status?.completedTasks}`;
      },
    );
  }

  @Get(':reference')
  async inspect(@Call() call: DockerCall, @Param('reference') reference: string): Promise<void> {
    const service = await this.get(call, reference);
    call.reply(200, formatService(withShownMonitor(service), (await this.formats.current(call)).networks));
  }

  @Post('create')
  async create(@Call() call: DockerCall): Promise<void> {
    const { Control } = call.api;
    const { value, warnings: ignored } = parseServiceSpec(await call.json());
    const spec = withGeneratedName(
      withFileVersions(value, await versionsFor(call, value)),
      randomBytes(4).toString('hex'),
    );
    const sent = { spec, ...credentialsOf(call, spec) };
    const creation = withinDeploy(call.request.socket, spec, (file) =>
      Control.createService({ ...sent, ...file }, call.context),
    );
    const created = await about('service', spec.annotations.name, this.explained(call, spec, creation));
    const { service } = created;
    const warnings = [...ignored, ...serviceWarningsOf(created)];
    await this.waitForEndpoint(call, service);
    call.reply(201, { ID: service.id, Warnings: warnings.length === 0 ? undefined : warnings });
  }

  @Post(':reference/update')
  async update(@Call() call: DockerCall, @Param('reference') reference: string): Promise<void> {
    const versionIndex = parseVersion('service', call.query.get('version'));
    const rollback = choice(call, 'rollback', ['none', 'previous']);
    // The image's registry decides which of the service's credentials are used.
    choice(call, 'registryAuthFrom', ['spec', 'previous-spec']);
    const body = await call.json();
    const service = await this.get(call, reference);
    if (service.meta.versionIndex !== versionIndex) throw outOfSequence();
    const warnings = await (rollback === 'previous' ? this.rollBack(call, service) : this.change(call, service, body));
    call.reply(200, { Warnings: warnings.length === 0 ? null : warnings });
  }

  @Delete(':reference')
  async remove(@Call() call: DockerCall, @Param('reference') reference: string): Promise<void> {
    await about('service', reference, call.api.Control.removeService({ reference }, call.context));
    call.reply(200);
  }

  private async get(call: DockerCall, reference: string): Promise<Service> {
    return (await about('service', reference, call.api.Control.getService({ reference }, call.context))).service;
  }

  /** Clients read a new service and update it right away, which fails if the allocator writes in between. */
  private async waitForEndpoint(call: DockerCall, created: Service): Promise<void> {
    const { Control } = call.api;
    const { clock } = call.process;
    const endMs = clock.monotonicMs() + ALLOCATION_WAIT_MS;
    let service = created;
    try {
      while (awaitsEndpoint(service) && clock.monotonicMs() < endMs) {
        await clock.sleep(ALLOCATION_POLL_MS, call.signal);
        ({ service } = await Control.getService({ reference: created.id }, call.context));
      }
    } catch (error) {
      // The service was created, even if it cannot be read now.
      if (!(error instanceof RpcError)) throw error;
    }
  }

  private async change(call: DockerCall, service: Service, body: unknown): Promise<readonly string[]> {
    const { id: serviceId, meta } = service;
    const { networks } = await this.formats.current(call);
    const context = {
      networks,
      apiMinor: call.apiMinor,
      versions: await versionsFor(call, parseServiceSpec(body).value),
    };
    const { value: parsed, isDeploy, warnings: ignored } = parseServiceUpdate(body, service.spec, context);
    const value = isDeploy ? parsed : withStoredMonitor(parsed, service);
    const warnings = [...ignored];
    const sent = { spec: value, ...credentialsOf(call, value) };
    const spec = isDeploy ? await pinStackImage(call, sent, service, (one) => warnings.push(one)) : value;
    // Clear a finished update's status: the CLI would take it for this update's outcome, and stop waiting.
    const request = { serviceId, versionIndex: meta.versionIndex, spec, clearFinishedUpdate: true };
    // "docker stack deploy" sends each service of the stack, also if it has not changed.
    const retry = STACK_LABEL in spec.annotations.labels ? ({ retry: 'if-unchanged' } as const) : {};
    const write = (file = {}): Promise<UpdateServiceResponse> =>
      call.api.Control.updateService({ ...request, ...retry, ...file, ...credentialsOf(call, spec) }, call.context);
    const update = isDeploy ? withinDeploy(call.request.socket, spec, write) : write();
    return [...warnings, ...serviceWarningsOf(await about('service', serviceId, this.explained(call, spec, update)))];
  }

  private async rollBack(call: DockerCall, service: Service): Promise<readonly string[]> {
    const previous = previousVersion(service);
    if (previous === undefined) throw new DockerError(400, `service ${service.id} does not have a previous spec`);
    const request = { reference: service.id, toVersion: previous.version };
    return serviceWarningsOf(
      await about('service', service.id, call.api.Control.rollBackService(request, call.context)),
    );
  }

  /** Gives a write that failed on a missing network or a taken port the error that Swarm has for it. */
  private async explained<T>(call: DockerCall, spec: ServiceSpec, write: Promise<T>): Promise<T> {
    try {
      return await write;
    } catch (error) {
      if (hasCode(error, 'not-found')) {
        for (const { target: reference } of spec.task.networks.filter(({ target }) => !isPredefinedNetwork(target))) {
          await about('network', reference, call.api.Control.getNetwork({ reference }, call.context));
        }
      }
      if (!hasCode(error, 'failed-precondition')) throw error;
      const { services } = await listServices(call);
      const others = services.filter((other) => other.spec.annotations.name !== spec.annotations.name);
      throw findPortConflict(spec, others) ?? error;
    }
  }
}

function credentialsOf(call: DockerCall, spec: ServiceSpec): { readonly registryCredentials?: RegistryCredentials } {
  const registryCredentials = parseRegistryAuth(call.headers['x-registry-auth'], spec.task.container.image);
  return registryCredentials === undefined ? {} : { registryCredentials };
}

function choice(call: DockerCall, name: string, accepted: readonly string[]): string {
  const given = call.query.get(name) ?? '';
  if (given === '' || accepted.includes(given)) return given;
  throw new DockerError(400, `unrecognized ${name} option ${given}: expected ${accepted.join(' or ')}`);
}
