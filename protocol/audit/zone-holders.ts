/**
 * Finds everyone who could get a residency zone's private payloads from validators or its archiver: the zone's members,
 * of which new ones backfill old payloads, and the clients that validators recorded.
 */

import type { FinalBlock } from "./trail/final-blocks.ts";
import { type AuditRecord, parseAction } from "./trail/record.ts";

/** The action with which a validator records a client: `zone`, `access` (`submit` or `read`) and `address`. */
export const privateAccessAct = "private-access";
/** One record stands for all of a client's accesses during this time, ms. */
export const accessIntervalMs = 3_600_000;

export interface ZoneHolder {
  readonly role: "validator" | "sender" | "reader";
  /** A validator's seat, or the subject of a client's certificate. */
  readonly name: string;
  /** A validator's region, or a client's IP address. */
  readonly location: string;
  /** When it was a member or had access, ms since the Unix epoch. */
  readonly since: number;
  readonly until: number;
}

export interface ZoneHolders {
  addRecord(record: AuditRecord): void;
  addFinalBlocks(blocks: readonly FinalBlock[]): void;
  /** Returns those that may hold payloads which validators first got at this time, ms since the Unix epoch. */
  list(zone: string, time: number): readonly ZoneHolder[];
}

export function createZoneHolders(): ZoneHolders {
  const zones = new Map<string, Map<string, ZoneHolder>>();

  function add(zone: string, holder: ZoneHolder): void {
    const holders = zones.get(zone) ?? new Map<string, ZoneHolder>();
    const key = JSON.stringify([holder.role, holder.name, holder.location]);
    const { since, until } = holders.get(key) ?? holder;
    holders.set(key, { ...holder, since: Math.min(since, holder.since), until: Math.max(until, holder.until) });
    zones.set(zone, holders);
  }

  return {
    addRecord(record) {
      const act = record.kind === "action" ? parseAction(record) : undefined;
      if (act?.act !== privateAccessAct) return;
      add(String(act["zone"]), {
        role: act["access"] === "submit" ? "sender" : "reader",
        name: record.party,
        location: String(act["address"]),
        since: record.time,
        until: record.time + accessIntervalMs,
      });
    },
    addFinalBlocks(blocks) {
      for (const [{ members }, own] of Map.groupBy(blocks, ({ set }) => set)) {
        const since = own[0]!.header.time;
        const until = own.at(-1)!.header.time;
        for (const { id: name, region: location, zones: names } of members)
          for (const zone of names) add(zone, { role: "validator", name, location, since, until });
      }
    },
    list: (zone, time) => [...(zones.get(zone)?.values() ?? [])].filter(({ until }) => until >= time),
  };
}
