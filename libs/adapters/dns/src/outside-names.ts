import { timeoutSignal } from '@skep/ports';
import { Forwarder } from './forwarder.ts';
import { type DnsQuestion, encodeQuery, hasRecords } from './message.ts';

const KEPT_MS = 30_000;
/** Long enough to ask a second server, and shorter than the five seconds after which clients give up. */
const DEADLINE_MS = 3_000;
const FINDINGS_MAX = 4_096;

interface Finding {
  readonly exists: boolean;
  readonly atMs: number;
}

/** Finds out whether upstream servers have an address for a name. While they fail, their last answer holds. */
export class OutsideNames {
  private readonly forwarder = new Forwarder();
  private readonly findings = new Map<string, Finding>();

  async hasAny(names: readonly string[], servers: readonly string[], nowMs: number): Promise<boolean> {
    const lookups = names.flatMap((name) => ['A', 'AAAA'].map((type) => this.has({ name, type }, servers, nowMs)));
    return (await Promise.all(lookups)).includes(true);
  }

  private async has({ name, type }: DnsQuestion, servers: readonly string[], nowMs: number): Promise<boolean> {
    const key = [name, type, ...servers].join(' ');
    const last = this.findings.get(key);
    if (last !== undefined && nowMs - last.atMs < KEPT_MS) return last.exists;
    // Other askers use the last answer meanwhile, so that silent servers delay only this one.
    if (last !== undefined) this.findings.set(key, { ...last, atMs: nowMs });
    const deadline = timeoutSignal(DEADLINE_MS);
    const reply = await this.forwarder.forward(encodeQuery(name, type), 'udp', servers, deadline);
    const exists = (reply && hasRecords(reply)) ?? last?.exists ?? false;
    if (this.findings.size >= FINDINGS_MAX) this.findings.clear();
    this.findings.set(key, { exists, atMs: nowMs });
    return exists;
  }
}
