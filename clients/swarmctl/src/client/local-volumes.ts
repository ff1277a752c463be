import type { ListLocalVolumesRequest, ListLocalVolumesResponse } from '@skep/contracts';
import { failedWith } from '../cli/cli-error.ts';
import type { Connection } from './connection.ts';
import { READ } from './listing.ts';

/** For commands that also work without local volumes: a manager that predates them has none to list. */
export async function listLocalVolumes(
  { volumePins }: Connection,
  request: ListLocalVolumesRequest,
): Promise<ListLocalVolumesResponse> {
  try {
    return await volumePins.listLocalVolumes(request, READ);
  } catch (error) {
    if (failedWith(error, 'unimplemented')) return { volumes: [], warnings: [] };
    throw error;
  }
}
