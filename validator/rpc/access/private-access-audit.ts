/** Records in the audit trail which clients handle a residency zone's private payloads, for `swarm audit residency`. */
import { accessIntervalMs, privateAccessAct } from "../../../protocol/audit/zone-holders.ts";
import { type Caller, partyOf } from "./authorization.ts";
import type { RecordAction } from "./call-audit.ts";

/** Records per interval that have an address. Later ones have `*`, so one client with many addresses hides no other. */
export const maxAddressRecords = 4_096;

/** `zone`: its name; nothing is recorded for "". */
export type AuditPrivateAccess = (caller: Caller, zone: string, access: "submit" | "read") => void;

/** Records each client once per interval. `now`: ms since the Unix epoch. */
export function createPrivateAccessAudit(record: RecordAction, now = () => Date.now()): AuditPrivateAccess {
  const recorded = new Set<string>();
  let interval = 0;
  return (caller, zone, access) => {
    if (zone === "") return;
    const current = Math.floor(now() / accessIntervalMs);
    if (current !== interval) recorded.clear();
    interval = current;
    const own = caller.kind === "local" ? "loopback" : caller.address;
    const address = (recorded.size < maxAddressRecords && own) || "*";
    const key = `${zone} ${access} ${address} ${partyOf(caller)}`;
    if (!recorded.has(key)) record(partyOf(caller), { act: privateAccessAct, zone, access, address });
    recorded.add(key);
  };
}
