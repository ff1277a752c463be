export { API_MINOR_MAX, API_MINOR_MIN, parseApiVersion, servedVersion, splitVersion } from './api-version.ts';
export { DockerError, statusOfCode } from './docker-error.ts';
export { type Filters, formatFilters, matchesLabels, parseFilters, parseFlag } from './query.ts';
export {
  type ImageCopy,
  ImageInventory,
  type ImageSummary,
  type InventoryImage,
  repositoryOf,
} from './images/image-inventory.ts';
export {
  danglingFilter,
  IMAGE_LIST_FILTERS,
  IMAGE_PRUNE_FILTERS,
  imageSelector,
  listImages,
} from './images/image-list.ts';
export { pulledReference, targetName } from './images/image-parameters.ts';
