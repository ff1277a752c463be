import { expect, it } from 'vitest';
import { restoresExitCodes, uptimeShownBy } from './engine-uptime.ts';

const at = (seconds) => new Date(seconds * 1000).toJSON();

it.each([
  [0, undefined, 985],
  [143, 60, 935],
  [137, undefined, undefined],
  [255, undefined, undefined],
  [0, -1, undefined],
])('after exit code %i with the stop timeout %s, shows an uptime until %s', (ExitCode, StopTimeout, toS) => {
  const State = { Status: 'exited', ExitCode, StartedAt: at(100), FinishedAt: at(1000) };
  expect(uptimeShownBy({ State, Config: { StopTimeout } })).toEqual(toS && { fromMs: 100_000, toMs: toS * 1000 });
});

it.each([
  [true, '20.10.24+dfsg1', true],
  [true, '24.0.2', false],
  [true, '24.0.3', true],
  [false, '28.5.2', false],
])('trusts an exit code from before the start with live-restore %s on %s: %s', (isLive, version, isTrusted) => {
  expect(restoresExitCodes({ LiveRestoreEnabled: isLive, ServerVersion: version })).toBe(isTrusted);
});
