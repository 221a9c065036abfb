/** Both ends of `fetch-payload`, by which a validator gets the message and private payload of a payment that waits. */
import { hexToBytes } from "@noble/hashes/utils.js";
import { bytesEqual, createReader, createWriter, isZero, toHex } from "../../../protocol/codec/binary-reader-writer.ts";
import { hashEntry } from "../../../protocol/codec/payment-bundle.ts";
import { checkMessage, entryLength, messageHash, readRecord } from "../../../protocol/codec/payment-message.ts";
import {
  commitment,
  decodePrivatePayload,
  hasPrivatePayload,
  matchesMessage,
} from "../../../protocol/codec/private-payload.ts";
import { height as toHeight } from "../../../protocol/consensus/types.ts";
import { sha256 } from "../../../protocol/crypto/hash.ts";
import {
  decodeSignedPayload,
  encodeSignedPayload,
  type SignedPayload,
} from "../../storage/history/retained-payload-store.ts";
import type { NeededPayload } from "../execution/needed-payloads.ts";
import type { PeerName } from "../io-interfaces.ts";
import type { DriverContext } from "../options.ts";
import type { ValidatorServices } from "../service-interfaces.ts";

export interface PayloadSource {
  readonly queries: Pick<ValidatorServices, "privatePayload">;
}

/** Payloads go only to members of their zone, those without a zone also to learners. Others get no bytes. */
export async function servePayload(
  { queries, membership }: PayloadSource & Pick<DriverContext, "membership">,
  from: PeerName,
  request: Uint8Array,
): Promise<Uint8Array> {
  const input = createReader(request);
  const height = input.u64();
  const name = input.bytes(32);
  if (input.failed || input.remaining > 0) throw new Error("the request names no message");
  const found = await queries.privatePayload(name, toHeight(height));
  if (found.kind !== "found" || found.zone === undefined) return new Uint8Array(0);
  const seat = membership().seatOf(from);
  const mayHave = seat === undefined ? found.zone === "" : membership().inZone(seat, found.zone);
  return mayHave ? encodeSignedPayload(found) : new Uint8Array(0);
}

/** Returns undefined unless the peer sends the very message with the payload that it commits to. */
export async function fetchPayload(
  { network, limits, runCooperatively }: DriverContext,
  peer: PeerName,
  { height, name }: NeededPayload,
): Promise<SignedPayload | undefined> {
  const out = createWriter(40);
  out.u64(height);
  out.bytes(hexToBytes(name));
  const reply = await network.request(peer, "fetch-payload", out.finish(), limits.requestTimeoutMs);
  const payload = reply.kind === "ok" ? decodeSignedPayload(reply.bytes) : undefined;
  return payload && (await runCooperatively({ sender: `member ${peer}` }, isGenuine(name, payload)))
    ? payload
    : undefined;
}

function* isGenuine(name: string, { signed, content }: SignedPayload): Generator<void, boolean> {
  const decoded = decodePrivatePayload(content);
  const items = decoded.kind === "ok" ? decoded.value : [];
  if (signed.length === entryLength) {
    if (toHex(hashEntry(Uint8Array.from(signed))) !== name) return false;
    const committed = readRecord(signed, 0).commitment;
    return isZero(committed)
      ? content.length === 0
      : items.length === 1 && bytesEqual(commitment(items[0]!), committed);
  }
  const message = checkMessage(signed);
  if (message.kind === "refused" || toHex(messageHash(signed)) !== name) return false;
  return hasPrivatePayload(message.value) ? yield* matchesMessage(message.value, items, sha256) : content.length === 0;
}
