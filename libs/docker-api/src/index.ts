export { API_MINOR_MAX, API_MINOR_MIN, parseApiVersion, servedVersion, splitVersion } from './api-version.ts';
export { DockerError, statusOfCode } from './docker-error.ts';
export { type Filters, formatFilters, matchesLabels, parseFilters, parseFlag } from './query.ts';
