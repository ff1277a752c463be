import type { ProxyMethods, ProxySettings } from '@skep/contracts';
import { type Clock, RpcError, type RpcHandlers } from '@skep/ports';
import type { AcmeAdapter } from '../../../routes/certificate-context.ts';
import { readCredentials, testProvider } from '../../../routes/dns/dns-provider.ts';
import { directoryOf, isLetsEncrypt } from '../../../routes/wanted-certificates.ts';
import type { StoreAccess } from '../base/store-access.ts';
import { mustHaveCluster } from '../cluster/cluster.ts';
import { needsTest } from './dns-settings.ts';
import { computeProxySettings, planProxyUpdate } from './proxy-settings-plan.ts';
import { planRetry } from './retry-plan.ts';
import { listProxyNodes, listRouteStatuses } from './route-status.ts';

export interface ProxyDependencies {
  readonly clock: Clock;
  /** The port of this manager's dashboard. Undefined if it is off. */
  readonly dashboardPort: number | undefined;
  readonly loadAcme: () => Promise<AcmeAdapter>;
}

export function proxyHandlers(
  access: StoreAccess,
  { clock, dashboardPort, loadAcme }: ProxyDependencies,
): RpcHandlers<ProxyMethods> {
  return {
    updateProxy: async (request, context) => {
      const facts = { nowMs: clock.wallTimeMs(), dashboardPort };
      const before = await access.read(context);
      const { dns } = computeProxySettings(before, request, facts);
      if (dns !== undefined && needsTest(dns, before.cluster()?.proxy?.dns)) {
        const credentials = readCredentials(before, dns.secret?.source);
        const failure = await testProvider(await loadAcme(), dns, credentials);
        if (failure !== undefined) throw new RpcError('failed-precondition', `${failure} No setting was changed.`);
      }
      // The secret's name may have passed to another secret during the test, so its ID is used.
      const tested = { ...request, settings: { ...request.settings, ...(dns && { dns }) } };
      const { warnings } = await access.write(context, (view) =>
        planProxyUpdate(view, computeProxySettings(view, tested, facts)),
      );
      return { warnings: [...warnings, ...contactWarningsOf(request.settings)] };
    },

    retryCertificate: ({ name }, context) => access.write(context, (view) => planRetry(view, name, clock.wallTimeMs())),

    getProxy: async (_request, context) => {
      const view = await access.read(context);
      const { proxy: settings, proxyKeys, meta } = mustHaveCluster(view);
      return {
        ...(settings && { settings }),
        versionIndex: meta.versionIndex,
        nodes: listProxyNodes(view, settings),
        internalCa: proxyKeys?.internalCaPem ?? '',
      };
    },

    listRoutes: async (_request, context) => {
      const view = await access.read(context);
      const proxyEnabled = view.cluster()?.proxy?.enabled === true;
      return { routes: listRouteStatuses(view, clock.wallTimeMs()), proxyEnabled };
    },
  };
}

/** Only a warning, because routes without ACME work with any address. */
function contactWarningsOf(settings: ProxySettings): readonly string[] {
  const { enabled, email } = settings;
  const isReserved = /@(example\.(com|net|org)|(.+\.)?(example|invalid|local|localhost|test))$/i.test(email);
  if (!enabled || !isReserved || !isLetsEncrypt(directoryOf(settings))) return [];
  const remedy = "Give your own with --email, or none with --email ''.";
  return [`Let's Encrypt refuses the address ${email}, so orders can fail. ${remedy}`];
}
