import { containerFilesOf, isBackupSecret, isDnsSecret, isTerminal, usesSecret } from '@skep/objects';
import type { StoreView } from '@skep/store';

/** What a secret protects, if that is a reason to keep it from every service and route. */
export function protectedBy(view: StoreView, id: string): string | undefined {
  if (isBackupSecret(view.cluster(), id)) return "the cluster's backups";
  return isDnsSecret(view.cluster(), id) ? "the proxy's DNS zones" : undefined;
}

/** A service or a volume through which the secret can be read. */
export function userOfSecret(view: StoreView, id: string): string | undefined {
  const service = view.list('service').find(({ id: serviceId, spec }) => {
    const live = view.tasksOfService(serviceId).filter(({ status }) => !isTerminal(status.state));
    const specs = new Set([spec.task, ...live.map((task) => task.spec)]);
    return [...specs].some(({ container }) => containerFilesOf(container).some((file) => file.id === id));
  });
  if (service !== undefined) return `service ${service.spec.annotations.name}`;
  const volume = view.list('volume').find(({ spec }) => usesSecret(spec, id));
  return volume && `volume ${volume.spec.annotations.name}`;
}
