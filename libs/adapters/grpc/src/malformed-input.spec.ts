import { RpcError } from '@skep/ports';
import { checkParser, malformedText } from '@skep/testing/malformed';
import { expect, it } from 'vitest';
import { forwardedCallerOf, resolveForwardedCaller } from './caller.ts';

const MANAGER = { kind: 'certificate', role: 'manager', nodeId: 'n1', clusterId: 'c1' } as const;

it('refuses a forwarded caller, or reads one that it can forward unchanged', () =>
  checkParser(
    malformedText('local', 'certificate worker n2 c1', 'user u1 ab12 10.0.0.1%3A1', 'task t1'),
    (text) => {
      const { caller } = resolveForwardedCaller(MANAGER, text);
      expect(resolveForwardedCaller(MANAGER, forwardedCallerOf({ caller })).caller).toEqual(caller);
    },
    RpcError,
  ));
