/** Serves the packets of links to relayers. */
import { toHex } from "../../../protocol/codec/binary-reader-writer.ts";
import { buildPacketMessage } from "../../../protocol/codec/link-packet.ts";
import { encodePacket } from "../../../protocol/ledger/links/packet.ts";
import { encodeHandover } from "../../../protocol/ledger/proofs/settlement-proof-codec.ts";
import { findLink, outboxHash } from "../../../protocol/ledger/state/links/state.ts";
import type { DriverContext } from "../options.ts";
import type { ValidatorServices } from "../service-interfaces.ts";
import type { Proofs } from "./settlement-proofs.ts";

export function createPacketQuery(ledger: DriverContext["ledger"], proofs: Proofs): ValidatorServices["packet"] {
  return ({ name, fromEpoch, copy, knownOutbox }) => {
    const signed = proofs.settledHeader(fromEpoch);
    if (!signed) return undefined;
    const { rootHeight: height, time } = signed.header;
    const link = findLink(ledger().stateAt(height)?.state.links, name);
    if (!link) return undefined;
    const outbox = toHex(outboxHash(link.outbox));
    if (outbox === knownOutbox) return { message: new Uint8Array(0), outbox, height, time };
    const given = ledger().outboxProof(name, height, copy);
    const state = ledger().stateProof(height, height);
    if (!given || !state) return undefined;
    const packet = encodePacket(given, { ...state, ...signed }, signed.handovers.map(encodeHandover));
    return { message: buildPacketMessage(link.peer.chainId, packet), outbox, height, time };
  };
}
