/** Payment messages of a simulated swarm's institutions. Equal options give equal payments. */

import { type Ed25519Signer, ed25519Signer } from "../../../lib/keys/ed25519.ts";
import { concat } from "../../../protocol/codec/binary-reader-writer.ts";
import { buildBundle, messageToEntry } from "../../../protocol/codec/payment-bundle.ts";
import {
  checkMessage,
  messageIdHash,
  type PaymentRecord,
  recordLength,
  writeRecord,
} from "../../../protocol/codec/payment-message.ts";
import { commitment, encodePrivatePayload, privateRoot } from "../../../protocol/codec/private-payload.ts";
import { messageWith } from "../../../protocol/codec/testing/builders.ts";
import { unwrap } from "../../../protocol/codec/testing/unwrap.ts";
import type { Digest } from "../../../protocol/consensus/types.ts";
import { sha256 } from "../../../protocol/crypto/hash.ts";
import { dateAt } from "../../../protocol/ledger/state/remembered-ids/duplicate-window.ts";

export const seeded = (name: string) => sha256(new TextEncoder().encode(name));
export const signerNamed = (name: string) => ed25519Signer(seeded(name));

/** Life of a message that names none, ms. */
export const defaultLifetimeMs = 3_600_000;

export interface MessageOptions {
  readonly id: string;
  /** Ids of the messages whose UETRs and second references the payments have; absent: `id`. */
  readonly uetrsOf?: string;
  readonly referencesOf?: string;
  /** Settlement date, yyyymmdd; absent: today. */
  readonly valueDate?: number;
  readonly payments?: number;
  readonly institution?: number;
  /** Debited account; absent: the institution's first. */
  readonly debtor?: number;
  /** Further fields of each record. */
  readonly terms?: Partial<PaymentRecord> | undefined;
  /** Credited account; absent: the next one. */
  readonly creditor?: number;
  /** Amount of each payment, minor units. */
  readonly amount?: number;
  /** Milliseconds from now; absent: `defaultLifetimeMs`. */
  readonly life?: number;
  /** Index of the message's residency zone; 0 for none. */
  readonly zone?: number;
  /** Content of each payment's private part; absent: there is none. */
  readonly private?: string;
  /** True if all payments settle or none. */
  readonly atomic?: boolean;
  readonly fencingToken?: number;
  /** Absent: the institution's key of genesis. */
  readonly signer?: Ed25519Signer;
  /** Signs a bundle that begins with this message; absent: the institutions' delegate. */
  readonly delegate?: Ed25519Signer;
}

export interface MessagesOptions {
  readonly chainId: Digest;
  readonly institutions: readonly Ed25519Signer[];
  readonly delegate: Ed25519Signer;
  /** Milliseconds since 1970. */
  readonly wall: () => number;
}

export function createMessages({ chainId, institutions, delegate, wall }: MessagesOptions) {
  const uetr = (id: string, index: number, institution = 0) =>
    seeded(`uetr ${institution} ${id} ${index}`).subarray(0, 16);

  const reference = (id: string, index: number, institution = 0) => uetr(id, index, institution).toReversed();

  const privateItems = ({ id, payments = 1, private: content }: MessageOptions) =>
    content === undefined
      ? []
      : Array.from({ length: payments }, (_, i) => ({
          salt: seeded(`salt ${id} ${i}`).subarray(0, 16),
          content: new TextEncoder().encode(`${content} ${i}`),
        }));

  function message(of: MessageOptions): Uint8Array {
    const { id, payments = 1, institution = 0, amount = 1, life = defaultLifetimeMs, zone = 0 } = of;
    const items = privateItems(of);
    const commitments = items.map((item) => commitment(item));
    const records = new Uint8Array(payments * recordLength);
    for (let i = 0; i < payments; i++) {
      writeRecord(records, i, {
        uetr: uetr(of.uetrsOf ?? id, i, institution),
        reference: reference(of.referencesOf ?? id, i, institution),
        debtor: of.debtor ?? institution,
        creditor: of.creditor ?? (institution + 1) % 4,
        amount,
        currency: 978,
        valueDate: of.valueDate ?? dateAt(wall()),
        commitment: commitments[i] ?? new Uint8Array(24),
        ...of.terms,
      });
    }
    const fields = {
      institution,
      zone,
      atomic: of.atomic ?? false,
      fencingToken: of.fencingToken ?? 0,
      messageIdHash: messageIdHash(id),
      chainId,
      expiry: wall() + life,
      privateRoot: items.length > 0 ? privateRoot(items) : new Uint8Array(32),
    };
    const signer = of.signer ?? (institutions[institution] as Ed25519Signer);
    return messageWith(fields, records, (bytes) => signer.sign(bytes));
  }

  return {
    uetr,
    reference,
    message,
    privateOf(of: MessageOptions): Uint8Array | undefined {
      const items = privateItems(of);
      return items.length > 0 ? encodePrivatePayload(items) : undefined;
    },
    bundle(each: readonly MessageOptions[], messages: readonly Uint8Array[] = each.map(message)) {
      const items = each.flatMap(privateItems);
      const entries = messages.map((bytes) => messageToEntry(unwrap(checkMessage(bytes))));
      const fields = {
        chainId,
        zone: each[0]?.zone ?? 0,
        delegate: (each[0]?.delegate ?? delegate).publicKey,
        signedAt: wall(),
        privateRoot: items.length > 0 ? privateRoot(items) : new Uint8Array(32),
      };
      return {
        message: buildBundle(fields, concat(...entries), (each[0]?.delegate ?? delegate).sign),
        private: items.length > 0 ? encodePrivatePayload(items) : undefined,
      };
    },
  };
}
