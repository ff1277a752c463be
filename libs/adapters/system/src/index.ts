export { countBuffersAsHeap, whileFillingHeap } from './collector.ts';
export { nextTurn } from './next-turn.ts';
export { Permits } from './permits.ts';
export { type LogLevel, PinoLogger, type PinoLoggerOptions } from './pino-logger.ts';
export { LOG_LEVEL_OPTION, type ProcessOption, readProcessOptions, SettingsError } from './process-options.ts';
export { RunnableGroup } from './runnable-group.ts';
export { SystemBootClock } from './system-boot-clock.ts';
export { SystemClock } from './system-clock.ts';
export { SystemRandom } from './system-random.ts';
