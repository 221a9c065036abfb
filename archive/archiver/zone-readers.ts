/** Keeps the clients that were given a zone's personal data until validators have them in their audit trails. */

import type { Caller } from "../../validator/rpc/access/authorization.ts";
import {
  type ArchiveReader,
  createPrivateAccessAudit,
  maxArchiveReaders,
} from "../../validator/rpc/access/private-access-audit.ts";

/** `zone`: the archiver's; nothing is kept for "". `now`: ms since the Unix epoch. */
export function createZoneReaders(zone: string, now: () => number) {
  const unrecorded = new Map<string, ArchiveReader>();
  const audit = createPrivateAccessAudit((party, act) => {
    // While a validator is down, a client that changes its address must not fill the memory.
    const address = unrecorded.size < maxArchiveReaders ? String(act["address"]) : "*";
    unrecorded.set(`${address} ${party}`, { party, address });
  }, now);
  return {
    add: (caller: Caller) => audit(caller, zone, "read"),
    hasUnrecorded: () => unrecorded.size > 0,
    /** `send` resolves with whether every validator has taken the readers. Otherwise the next call has them again. */
    async report(send: (readers: ArchiveReader[]) => Promise<boolean>): Promise<void> {
      const some = [...unrecorded].slice(0, maxArchiveReaders);
      if (!(await send(some.map(([, reader]) => reader)))) return;
      for (const [key, reader] of some) if (unrecorded.get(key) === reader) unrecorded.delete(key);
    },
  };
}
