export type { DesiredFile } from './file-document.ts';
export type { SourceFile } from './file-problems.ts';
export { type ReadServices, readServiceFiles, type DesiredService } from './service-files.ts';
export { type ReadStack, readStackFile } from './stack-file.ts';
export { orderByDependencies } from './service-order.ts';
export { fileSchema } from './file-document.ts';
export { networkSchema } from './network-document.ts';
export { serviceSchema } from './service-schema.ts';
export { volumeSchema } from './volume-document.ts';
