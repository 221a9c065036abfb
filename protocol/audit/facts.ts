/** Searchable facts of audit records. */
import { toHex } from "../codec/bytes.ts";
import { messageHeaderLength } from "../codec/payment-message.ts";
import { decodeGossip, type Gossip } from "../codec/peer.ts";
import { type Act, type AuditRecord, actOf } from "./record.ts";

export interface Facts {
  /** `proposal`, `vote`, `certificate`, `heard`, `batch`, `unreadable`, or the name of an act. */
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
  /** UETRs of payments, hexadecimal. */
  readonly payments?: readonly string[];
  readonly act?: Act;
}

export function factsOf(record: AuditRecord): Facts {
  switch (record.kind) {
    case "message": {
      const decoded = decodeGossip(record.content);
      return decoded.kind === "ok" ? ofMessage(decoded.value) : { what: "unreadable" };
    }
    case "batch":
      return ofBatch(Buffer.from(record.content));
    case "act": {
      const act = actOf(record);
      return act ? { what: act.act, act } : { what: "unreadable" };
    }
  }
}

function ofMessage(message: Gossip): Facts {
  switch (message.kind) {
    case "proposal": {
      const { header, body, hash } = message.proposal.block;
      const { epoch, view, height, proposer } = header;
      const batches = body.batches.map(({ digest }) => digest);
      return { what: "proposal", epoch, view, height, block: hash, signers: [proposer], batches };
    }
    case "vote":
    case "heard": {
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
    case "batch":
    case "governance":
      return { what: message.kind };
  }
}

const digestLength = 32;
const uetrLength = 16;
/** Offset of the number of payments in a message's header. */
const paymentsAt = 88;

/** Reads the format of `validator/driver/noting.ts`: the digest, then each message's header and UETRs. */
function ofBatch(content: Buffer): Facts {
  const payments: string[] = [];
  let at = digestLength;
  while (at + messageHeaderLength <= content.length) {
    const count = content.readUInt32LE(at + paymentsAt);
    at += messageHeaderLength;
    for (let i = 0; i < count && at + uetrLength <= content.length; i++, at += uetrLength)
      payments.push(toHex(content.subarray(at, at + uetrLength)));
  }
  return { what: "batch", batches: [toHex(content.subarray(0, digestLength))], payments };
}
