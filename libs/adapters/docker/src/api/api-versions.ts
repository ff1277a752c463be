/** The minor number of the API version that introduced each feature that the oldest supported engine lacks. */
export const API_SINCE = {
  /** `BindOptions.CreateMountpoint`. */
  createMountpoint: 42,
  /** Engine 23, which no longer repeats lines when a log that is being followed rotates. */
  exactLogRotation: 42,
  /** Several endpoints in /containers/create, each with a MAC address. */
  endpointsAtCreation: 44,
  /** `Healthcheck.StartInterval`. */
  startInterval: 44,
  /** Device requests with the driver "cdi". */
  cdiDevices: 44,
  /** `VolumeOptions.Subpath`. */
  volumeSubpath: 45,
  /** The driver option for an endpoint's sysctls. From API 1.48 on, `HostConfig.Sysctls` may not name an interface. */
  endpointSysctls: 46,
  /** `GwPriority` and the driver option for an endpoint's interface name. */
  endpointOrder: 48,
} as const;
