import type { OperatorApi } from '@skep/manager/leadership';
import type { StoreView } from '@skep/store';

/** How long visitors still get through after a maintenance has begun. */
const CLOSING_MS = 1_500;

/** No node runs a proxy. This stands in for all of them. */
export function letsVisitorsThrough(view: StoreView, stack: string, wallTimeMs: number): boolean {
  const maintenance = view.get('maintenance', stack);
  return maintenance === undefined || wallTimeMs - maintenance.meta.createdAtMs < CLOSING_MS;
}

/** Makes the API report a proxy as unconfirmed for as long as visitors get through. */
export function withProxy(api: OperatorApi, view: StoreView, wallTimeMs: () => number): OperatorApi {
  const getMaintenance: OperatorApi['Stacks']['getMaintenance'] = async (request, context) => {
    const answer = await api.Stacks.getMaintenance(request, context);
    if (!letsVisitorsThrough(view, request.stack, wallTimeMs())) return answer;
    return { ...answer, unconfirmed: [{ hostname: 'proxy', reason: 'It still has requests.', expected: true }] };
  };
  return { ...api, Stacks: { ...api.Stacks, getMaintenance } };
}
