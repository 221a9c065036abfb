/** A validator's audit records: content, sender and time. A long record spans several entries. */
import { maxEntryLength } from "./entry-bundle.ts";

export const recordKinds = ["message", "action", "batch"] as const;

export interface AuditRecord {
  /**
   * `message`: a consensus message as sent on the network (`Broadcast` in protocol/proto/validator/v1/peer.proto). `action`: an
   * action of an administrator, the chain or the process, in JSON. `batch`: the payments of a batch.
   */
  readonly kind: (typeof recordKinds)[number];
  /** `received` from the party, `sent` to all members, or `done` by this validator. */
  readonly direction: "received" | "sent" | "done";
  /** Time by this validator's clock, ms since the Unix epoch. */
  readonly time: number;
  /** Seat or peer id of the sender, or the caller; "" for the validator itself. */
  readonly party: string;
  readonly content: Uint8Array;
}

const directions = ["received", "sent", "done"] as const;

/** First byte of an entry: a whole record; the first, a middle or the last part of a long one; or a bundle's seal. */
export const entryKind = { whole: 0, first: 1, middle: 2, last: 3, seal: 4 } as const;
const headLength = 10;
const maxPartyBytes = 255;

/** Returns the record's entries: one, unless the record is long. */
export function encodeRecord({ kind, direction, time, party, content }: AuditRecord): readonly Uint8Array[] {
  const name = Buffer.from(party).subarray(0, maxPartyBytes);
  const bytes = Buffer.allocUnsafe(headLength + name.length + content.length);
  bytes[0] = entryKind.whole;
  bytes[1] = recordKinds.indexOf(kind);
  bytes[2] = directions.indexOf(direction);
  bytes.writeUIntBE(time, 3, 6);
  bytes[9] = name.length;
  bytes.set(name, headLength);
  bytes.set(content, headLength + name.length);
  if (bytes.length <= maxEntryLength) return [bytes];
  const entries: Uint8Array[] = [];
  for (let at = 1; at < bytes.length; at += maxEntryLength - 1) {
    const end = at + maxEntryLength - 1;
    const part = at === 1 ? entryKind.first : end < bytes.length ? entryKind.middle : entryKind.last;
    entries.push(Buffer.concat([Buffer.of(part), bytes.subarray(at, end)]));
  }
  return entries;
}

/** Decodes a record from its entries in order; undefined when they are no record. */
export function decodeRecord(entries: readonly Uint8Array[]): AuditRecord | undefined {
  const [first] = entries;
  if (!first) return undefined;
  const bytes =
    entries.length === 1
      ? Buffer.from(first.buffer, first.byteOffset, first.length)
      : Buffer.concat([Buffer.of(entryKind.whole), ...entries.map((entry) => entry.subarray(1))]);
  const kind = recordKinds[bytes[1] ?? -1];
  const direction = directions[bytes[2] ?? -1];
  const end = headLength + (bytes[9] ?? 0);
  if (!kind || !direction || bytes.length < end) return undefined;
  const party = bytes.toString("utf8", headLength, end);
  return { kind, direction, time: bytes.readUIntBE(3, 6), party, content: bytes.subarray(end) };
}

/** Returns the time of the record that begins with this entry; 0 for any other entry. */
export const timeOf = (entry: Uint8Array): number =>
  (entry[0] ?? entryKind.seal) <= entryKind.first ? Buffer.from(entry.subarray(3, 9)).readUIntBE(0, 6) : 0;

/** Looks at the message's first byte only. */
export const isProposal = ({ kind, content }: Pick<AuditRecord, "kind" | "content">): boolean =>
  kind === "message" && content[0] === 0x0a;

/** An action: `act` names it, the other fields describe it. */
export interface AuditAction {
  readonly act: string;
  readonly [fact: string]: string | number | boolean;
}

/**
 * Describes who performed an action: the caller or, for a request to the operator, its author and how the operator
 * identified them.
 */
export function describeActor(party: string, { by, source }: AuditAction): string {
  if (source === undefined) return party;
  return `${by === "" ? "unknown user" : by} (${source}), as ${party} says`;
}

export const createActionRecord = (time: number, party: string, act: AuditAction): AuditRecord => ({
  kind: "action",
  direction: party === "" ? "done" : "received",
  time,
  party,
  content: Buffer.from(JSON.stringify(act)),
});

/** Returns undefined when the content is not an action. */
export function parseAction({ content }: Pick<AuditRecord, "content">): AuditAction | undefined {
  try {
    const value: unknown = JSON.parse(Buffer.from(content).toString());
    return typeof value === "object" && value !== null && "act" in value ? (value as AuditAction) : undefined;
  } catch {
    return undefined;
  }
}
