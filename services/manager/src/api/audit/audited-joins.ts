import type { CaMethods } from '@skep/contracts';
import { RpcError, type RpcHandlers } from '@skep/ports';
import type { AuditLog } from './audit-log.ts';
import { withAuditedDenials } from './audited-denials.ts';

/** The codes with which the CA rejects a caller's credentials. Others say that the cluster is busy. */
const REJECTIONS = ['invalid-argument', 'permission-denied', 'unauthenticated'];

/** Audits joins, and limits the rate of failed ones, on the manager that the joining machine is connected to. */
export function withAuditedJoins(ca: RpcHandlers<CaMethods>, audit: AuditLog): RpcHandlers<CaMethods> {
  const audited = withAuditedDenials(ca, audit);
  return {
    ...audited,
    issueNodeCertificate: async (request, context) => {
      const isRenewal = request.token === '' && context.caller.kind === 'certificate';
      if (context.forwardedBy !== undefined) return ca.issueNodeCertificate(request, context);
      if (isRenewal) return audited.issueNodeCertificate(request, context);
      // Before the token is compared, so that guesses are limited too.
      audit.throttle(context, 'join');
      const objectName = request.token === '' ? '(renewal of an expired certificate)' : request.hostname;
      const entry = { action: 'join', objectKind: 'node', objectName } as const;
      try {
        const response = await ca.issueNodeCertificate(request, context);
        audit.record(context, { ...entry, outcome: 'succeeded', reason: `as ${response.role} ${response.nodeId}` });
        return response;
      } catch (error) {
        if (error instanceof RpcError && REJECTIONS.includes(error.code)) {
          audit.recordRefusal(context, { ...entry, reason: 'The join token or certificate is not valid.' });
        }
        throw error;
      }
    },
  };
}
