// A set-up file for Vitest. It gives the reporter the CPU time of each test file, without the programs that it starts.
import { beforeAll } from 'vitest';

beforeAll(({}, file) => {
  const before = process.cpuUsage();
  return () => {
    const { user, system } = process.cpuUsage(before);
    Object.assign(file.meta, { cpuSeconds: (user + system) / 1e6 });
  };
});
