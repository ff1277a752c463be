import 'reflect-metadata';
import { Module } from '@nestjs/common';
import { NestFactory } from '@nestjs/core';
import { FastifyAdapter, type NestFastifyApplication } from '@nestjs/platform-fastify';
import { HealthController } from './health.controller.ts';
import { MetricsController } from './metrics.controller.ts';
import { HEALTH_REPORT, type HealthReport, METRICS_SOURCE, type MetricsSource } from './tokens.ts';

export interface HttpServerDependencies {
  readonly metrics: MetricsSource;
  readonly health: HealthReport;
}

export interface HttpServer {
  close(): Promise<void>;
}

@Module({})
class ProcessHttpModule {}

/** Serves `/metrics` and `/healthz` of a process on host:port. Rejects when the address is taken. */
export async function startHttpServer(address: string, parts: HttpServerDependencies): Promise<HttpServer> {
  const application = await NestFactory.create<NestFastifyApplication>(
    {
      module: ProcessHttpModule,
      controllers: [MetricsController, HealthController],
      providers: [
        { provide: METRICS_SOURCE, useValue: parts.metrics },
        { provide: HEALTH_REPORT, useValue: parts.health },
      ],
    },
    new FastifyAdapter(),
    { logger: false },
  );
  const colon = address.lastIndexOf(':');
  await application.listen(Number(address.slice(colon + 1)), address.slice(0, colon));
  return application;
}
