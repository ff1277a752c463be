import 'reflect-metadata';
import type { RequestListener } from 'node:http';
import { Module } from '@nestjs/common';
import { NestFactory } from '@nestjs/core';
import { FastifyAdapter, type NestFastifyApplication } from '@nestjs/platform-fastify';
import { HealthController } from './health.controller.ts';
import { MetricsController } from './metrics.controller.ts';
import { HEALTH_REPORT, type HealthReport, METRICS_SOURCE, type MetricsSource } from './tokens.ts';

@Module({})
class ProcessHttpModule {}

/** The handler for `/metrics` and `/healthz`. */
export async function createRoutes(metrics: MetricsSource, health: HealthReport): Promise<RequestListener> {
  const adapter = new FastifyAdapter();
  const application = await NestFactory.create<NestFastifyApplication>(
    {
      module: ProcessHttpModule,
      controllers: [MetricsController, HealthController],
      providers: [
        { provide: METRICS_SOURCE, useValue: metrics },
        { provide: HEALTH_REPORT, useValue: health },
      ],
    },
    adapter,
    { logger: false, abortOnError: false },
  );
  await application.init();
  const fastify = adapter.getInstance();
  await fastify.ready();
  return (request, response) => fastify.routing(request, response);
}
