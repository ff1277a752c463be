export { type HttpServer, type HttpServerDependencies, startHttpServer } from './http-server.ts';
