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

/** A client that a zone's archiver has served. An archiver keeps no trail, so validators record these for it. */
export interface ArchiveReader {
  readonly party: string;
  readonly address: string;
}

/** In one report, and recorded per zone and interval. Later ones are `*`, so that no archiver can flood the trail. */
export const maxArchiveReaders = 1_024;

/** Returns a function that records each reader of a zone's archive once per interval. `now`: ms since the Unix epoch. */
export function createArchiveReaderAudit(record: RecordAction, now = () => Date.now()) {
  const byZone = new Map<string, Set<string>>();
  let interval = 0;
  return (zone: string, readers: readonly ArchiveReader[]): void => {
    if (zone === "") return;
    const current = Math.floor(now() / accessIntervalMs);
    if (current !== interval) byZone.clear();
    interval = current;
    const recorded = byZone.getOrInsertComputed(zone, () => new Set());
    for (const reader of readers.slice(0, maxArchiveReaders)) {
      const isNamed = recorded.size < maxArchiveReaders;
      const [party, address] = isNamed ? [reader.party.slice(0, 512), reader.address.slice(0, 64)] : ["*", "*"];
      const key = `${address} ${party}`;
      if (!recorded.has(key)) record(party, { act: privateAccessAct, zone, access: "read", address, from: "archive" });
      recorded.add(key);
    }
  };
}
