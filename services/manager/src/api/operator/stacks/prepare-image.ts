import type { PrepareImageRequest } from '@skep/contracts';
import { STACK_LABEL } from '@skep/objects';
import { RpcError, timeoutSignal } from '@skep/ports';
import type { StoreView } from '@skep/store';
import { findImageProblem, type SuccessorDependencies } from '../../../orchestration/revisions/successor-images.ts';
import type { ReviewedContext } from '../base/store-access.ts';
import { withCheckedImage } from '../services/service-draft.ts';

const PREPARE_MS_MAX = 30 * 60_000;

/** Stacks.PrepareImage. */
export async function prepareImage(
  parts: SuccessorDependencies,
  view: StoreView,
  request: PrepareImageRequest,
  { signal, review }: ReviewedContext,
): Promise<void> {
  const before = view.byName('service', request.spec.annotations.name);
  if ([request, before ?? request].some(({ spec }) => spec.annotations.labels[STACK_LABEL] !== request.stack)) {
    throw new RpcError(
      'invalid-argument',
      `spec: this is no service of the stack "${request.stack}". Correct its name or label.`,
    );
  }
  const spec = withCheckedImage(view, request.spec, before, review?.principal());
  const within = AbortSignal.any([signal, timeoutSignal(PREPARE_MS_MAX)]);
  const problem = await findImageProblem(parts, view, { ...request, spec }, within);
  if (problem === undefined) return;
  throw new RpcError('failed-precondition', `${problem} Correct that, and deploy again.`);
}
