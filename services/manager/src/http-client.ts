import { createHttpClient } from '@skep/adapter-http/client';
import type { HttpClient } from '@skep/ports';
import { PRODUCT_VERSION } from './version.ts';

/** For ACME, notifications and Prometheus. RFC 8555, section 6.1, asks for versions in the User-Agent. */
export const httpClient: HttpClient = createHttpClient(`skep/${PRODUCT_VERSION} Node.js/${process.versions.node}`);
