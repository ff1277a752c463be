import { DockerError } from './docker-error.ts';

/** Every version of the Engine API is 1.x, so a version is its minor number. */
export const API_MINOR_MIN = 24;
export const API_MINOR_MAX = 55;

/** The minor number of "1.41"; undefined when the text is not a 1.x version. */
export function parseApiVersion(text: string): number | undefined {
  const minor = /^1\.(\d{1,4})$/.exec(text)?.[1];
  return minor === undefined ? undefined : Number(minor);
}

/** Splits "/v1.41/info?x" into its version text and "/info?x". The version is undefined without a prefix. */
export function splitVersion(url: string): { readonly version: string | undefined; readonly url: string } {
  const match = /^\/v([0-9.]+)(\/.*)$/s.exec(url);
  return { version: match?.[1], url: match?.[2] ?? url };
}

/** The version that a request is served at. Throws DockerError with the texts that clients negotiate by. */
export function servedVersion(version: string | undefined): number {
  if (version === undefined) return API_MINOR_MAX;
  const [major = 0, minor = 0] = version.split('.').map(Number);
  if (major > 1 || (major === 1 && minor > API_MINOR_MAX)) {
    const limit = `Maximum supported API version is 1.${API_MINOR_MAX}`;
    throw new DockerError(400, `client version ${version} is too new. ${limit}`);
  }
  if (major < 1 || minor < API_MINOR_MIN) {
    const limit = `Minimum supported API version is 1.${API_MINOR_MIN}, please upgrade your client to a newer version`;
    throw new DockerError(400, `client version ${version} is too old. ${limit}`);
  }
  return minor;
}
