export type { DnsAnswer } from './dns-server.ts';
export { DnsServer } from './dns-server.ts';
export type { DnsQuestion } from './message.ts';
export type { ResolvConf } from './resolv-conf.ts';
export { parseResolvConf, renderResolvConf } from './resolv-conf.ts';
export { OutsideNames } from './outside-names.ts';
