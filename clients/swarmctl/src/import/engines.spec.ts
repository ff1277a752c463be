import { expect, it, vi } from 'vitest';
import { waitUntil } from './engines.ts';

it('keeps waiting while a node is out of reach', async () => {
  const check = vi.fn().mockRejectedValueOnce(new Error('no session')).mockResolvedValueOnce(false);
  await waitUntil('Swarm', check.mockResolvedValue(true));
  expect(check).toHaveBeenCalledTimes(3);
});
