// Finds the node of a container or an exec instance. Nothing here checks access, so routes may not import it.
import { DockerError } from '@skep/docker-api';
import type { Located } from '../../../engines/pool/engine-pool.ts';
import { type OperationCall, withDeadline } from '../operation-call.ts';
import { listRecords, type Unreachable } from './standalone-records.ts';

const ANSWER_DEADLINE_MS = 5_000;
/** A shorter prefix may also match a container that has no record. */
const SHORT_ID_LENGTH = 12;

/** By full ID, name or ID prefix, in the engine's order of precedence. `nodeHint` saves the search for a full ID. */
export async function findContainer(
  call: OperationCall,
  given: string,
  nodeHint?: string,
): Promise<Located | Unreachable> {
  const { pool } = call.cluster;
  // Lists and inspections give names with a slash, and clients pass them back.
  const reference = given.replace(/^\//, '');
  if (nodeHint !== undefined && /^[0-9a-f]{64}$/.test(reference))
    return { engine: await pool.reach(nodeHint, call.signal), id: reference };
  const path = `/containers/${encodeURIComponent(reference)}/json`;
  const known = (await findRecorded(call, reference, path)) ?? (await pool.recall(reference, call.signal));
  if (known !== undefined) return known;
  const { answers, silent } = await pool.askAll(
    (engine, signal) => engine.find<{ Id: string; Name: string }>({ path, signal }),
    call.signal,
  );
  const found = answers.flatMap(({ engine, value }) => (value === undefined ? [] : [{ engine, ...value }]));
  const exact = found.filter(({ Id, Name }) => Id === reference || Name === `/${reference}`);
  const [first, ...others] = exact.length > 0 ? exact : found;
  if (first === undefined) throw new DockerError(404, `No such container: ${reference}${missing(silent)}`);
  if (others.length > 0) {
    const places = [first, ...others].map(({ engine, Id }) => `${Id.slice(0, 12)} on ${engine.name}`).join(', ');
    throw new DockerError(400, `"${reference}" matches several containers: ${places}. Use the container's ID.`);
  }
  return pool.remember(first.engine, first.Id);
}

/** An exec instance that another manager created is searched for. Throws DockerError. */
export async function findExec(call: OperationCall, id: string): Promise<Located> {
  const { pool } = call.cluster;
  const known = await pool.recall(id, call.signal);
  if (known !== undefined) return known;
  const path = `/exec/${encodeURIComponent(id)}/json`;
  const { answers, silent } = await pool.askAll((engine, signal) => engine.find({ path, signal }), call.signal);
  const found = answers.find(({ value }) => value !== undefined);
  if (found === undefined) throw new DockerError(404, `No such exec instance: ${id}${missing(silent)}`);
  return pool.remember(found.engine, id);
}

/** Asks only the node that a record names. Undefined when there is no record, or it is out of date. */
async function findRecorded(
  call: OperationCall,
  reference: string,
  path: string,
): Promise<Located | Unreachable | undefined> {
  const records = (await listRecords(call)).containers.filter(({ state }) => state !== 'abandoned');
  const record =
    records.find((one) => reference !== '' && one.name === reference) ??
    records.find(({ containerId }) => reference.length >= SHORT_ID_LENGTH && containerId.startsWith(reference));
  if (record === undefined) return undefined;
  try {
    const engine = await call.cluster.pool.reach(record.nodeId, call.signal);
    const found = await withDeadline(call, ANSWER_DEADLINE_MS, (signal) =>
      engine.find<{ Id: string }>({ path, signal }),
    );
    return found && call.cluster.pool.remember(engine, found.Id);
  } catch (error) {
    if (!(error instanceof DockerError)) throw error;
    return error.status === 503 ? { record, why: error.message } : undefined;
  }
}

function missing(silent: readonly { readonly warning: string }[]): string {
  return silent.length === 0 ? '' : ` (${silent.map(({ warning }) => warning).join('; ')})`;
}
