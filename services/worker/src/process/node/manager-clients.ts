import { RpcChannel } from '@skep/adapter-grpc';
import { ProcessCommandRunner } from '@skep/adapter-iproute';
import type { ImageCopiesMethods, LogBrokerMethods, TaskOutputMethods } from '@skep/contracts';
import type { CertificateRenewal } from '../../cluster/identity/certificate-renewal.ts';
import { LocalManager } from '../../cluster/manager-process/local-manager.ts';
import { ManagerControl } from '../../cluster/manager-process/manager-control.ts';
import { RoleController } from '../../cluster/manager-process/role-controller.ts';
import { ImageFetcher } from '../../images/image-fetcher.ts';
import type { ImageRecord } from '../../images/image-record.ts';
import { LogAgent } from '../../monitoring/logs/log-agent.ts';
import type { OutputShipper } from '../../monitoring/logs/output-shipper.ts';
import type { NodeContext } from './node-context.ts';

// Components that call a manager over a connection of their own, outside the session.

export function createRoleController(context: NodeContext, certificates: CertificateRenewal): RoleController {
  const { settings, state, clock, logger } = context;
  const control = new ManagerControl(settings.managerProcess, new ProcessCommandRunner());
  const manager = new LocalManager(settings.managerSocketPath);
  return new RoleController({ state, certificates, control, manager, clock, logger });
}

export function createLogAgent(context: NodeContext, outputs: OutputShipper): LogAgent {
  const { credentials, engine, clock, random, logger } = context;
  return new LogAgent({
    engine,
    clock,
    random,
    logger,
    connect: (address) => {
      const channel = new RpcChannel({ address, credentials, keepConnected: false });
      return {
        client: channel.client<LogBrokerMethods>('LogBroker'),
        shipOutput: (signal) => outputs.serve(channel.client<TaskOutputMethods>('TaskOutput'), signal),
        close: () => channel.close(),
      };
    },
  });
}

export function createImageFetcher({ credentials }: NodeContext, record: ImageRecord): ImageFetcher {
  return new ImageFetcher({
    record,
    connect: (address) => {
      const channel = new RpcChannel({ address, credentials, keepConnected: false });
      return { client: channel.client<ImageCopiesMethods>('ImageCopies'), close: () => channel.close() };
    },
  });
}
