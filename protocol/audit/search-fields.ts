/** Extracts the searchable fields of audit records. */
import { toHex } from "../codec/binary-reader-writer.ts";
import { decodeGossip, type Gossip } from "../codec/gossip.ts";
import { linkPacket, messageHeaderLength } from "../codec/payment-message.ts";
import { parseTransaction } from "../ledger/state/governance/transaction.ts";
import { type AuditAction, type AuditRecord, parseAction } from "./trail/record.ts";

export interface SearchFields {
  /** `proposal`, `vote`, `certificate`, `relayed`, `batch`, `unreadable`, or the name of an action. */
  readonly what: string;
  /** `notarize`, `nullify` or `finalize`; for votes heard from others also `proposal`. */
  readonly vote?: string;
  readonly epoch?: number;
  readonly view?: number;
  readonly height?: number;
  /** Hash of the block, hexadecimal; zeros for a nullified view. */
  readonly block?: string;
  /** Positions in the epoch's validator set. */
  readonly signers?: readonly number[];
  /** Digests, hexadecimal, of the proposed batches, or of the batch that was made. */
  readonly batches?: readonly string[];
  /** The ledger's ids of payments, hexadecimal. A report shows `auditNameOf` them. */
  readonly payments?: readonly string[];
  readonly act?: AuditAction;
}

export function extractSearchFields(record: AuditRecord): SearchFields {
  switch (record.kind) {
    case "message": {
      const decoded = decodeGossip(record.content);
      return decoded.kind === "ok" ? extractMessageFields(decoded.value) : { what: "unreadable" };
    }
    case "batch":
      return extractBatchFields(Buffer.from(record.content));
    case "action": {
      const act = parseAction(record);
      return act ? { what: act.act, act: withReadableAction(act) } : { what: "unreadable" };
    }
  }
}

/** Adds what a governance transaction asked for, as JSON, and its authority: a granted `approval` executed nothing. */
function withReadableAction(act: AuditAction): AuditAction {
  if (act.act !== "governance") return act;
  const parsed = parseTransaction(Buffer.from(String(act["transaction"]), "hex"));
  return parsed.kind === "ok"
    ? { action: JSON.stringify(parsed.value.action), authority: parsed.value.authority, ...act }
    : act;
}

function extractMessageFields(message: Gossip): SearchFields {
  switch (message.kind) {
    case "proposal": {
      const { header, body, hash } = message.proposal.block;
      const { epoch, view, height, proposer } = header;
      const batches = body.batches.map(({ digest }) => digest);
      return { what: "proposal", epoch, view, height, block: hash, signers: [proposer], batches };
    }
    case "vote":
    case "relayed": {
      const { kind, epoch, view, block, signer } = message.kind === "vote" ? message.vote : message.statement;
      return { what: message.kind, vote: kind, epoch, view, block, signers: [signer] };
    }
    case "region-vote": {
      const { kind, epoch, signer } = message.vote;
      return { what: message.kind, vote: kind, epoch, signers: [signer] };
    }
    case "certificate": {
      const { kind, epoch, view, block, signers } = message.certificate;
      return { what: "certificate", vote: kind, epoch, view, block, signers };
    }
    case "attestations":
    case "certified":
    case "batch":
    case "governance":
    case "wake":
    case "offer":
      return { what: message.kind };
  }
}

const digestLength = 32;
const uetrLength = 16;
/** Offsets of the kind and of the number of payments in a message's header. */
const kindAt = 6;
const paymentsAt = 88;

/** Parses a batch record as the driver's audit logging writes it: the digest, then each message's header and UETRs. */
function extractBatchFields(content: Buffer): SearchFields {
  const payments: string[] = [];
  let at = digestLength;
  while (at + messageHeaderLength <= content.length) {
    const count = content.readUInt32LE(at + paymentsAt);
    const isPacket = content.readUInt16LE(at + kindAt) === linkPacket;
    at += messageHeaderLength;
    for (let i = 0; i < count && at + uetrLength <= content.length; i++, at += uetrLength)
      if (!isPacket) payments.push(toHex(content.subarray(at, at + uetrLength)));
  }
  return { what: "batch", batches: [toHex(content.subarray(0, digestLength))], payments };
}
