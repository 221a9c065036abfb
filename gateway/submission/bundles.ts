/**
 * Collects single payments of all institutions that named this gateway's key as their delegate into sheets: one
 * signature for all payments that arrived while the last sheet was under way. Payments that a sheet cannot make are
 * signed by their institution's own key.
 */
import { merkleRoot } from "../../protocol/codec/merkle.ts";
import {
  maxSheetRows,
  messageSignedBytes,
  parseMessage,
  readRecord,
  rowLength,
  setSignature,
} from "../../protocol/codec/payment-message.ts";
import { decodePrivatePayload, encodePrivatePayload, privateLeaf } from "../../protocol/codec/private-payload.ts";
import { buildUnsignedSheet, readRow, rowOf } from "../../protocol/codec/sheet.ts";
import type { Digest } from "../../protocol/consensus/types.ts";
import { sha256 } from "../../protocol/crypto/hash.ts";
import { currencyByNumber } from "../../protocol/ledger/currencies.ts";
import type { Submission, SubmitOptions } from "../chain/client.ts";
import type { Directory } from "../chain/directory.ts";
import { maxPrivateBytes, type UnsignedMessage } from "../chain/messages.ts";
import type { Keys } from "../chain/signing.ts";
import type { SentMessage } from "../store/outbox.ts";
import { createGatherer, type Gatherer } from "./batcher.ts";
import type { Followed, FollowUp } from "./resubmission.ts";

/** A payment on its way into a sheet, with the message that its institution's own key would sign. */
export interface RowToSend extends SentMessage, Followed {
  /** The row, 128 bytes. */
  readonly row: Uint8Array;
  /** Index of the payment's zone, as in messages. */
  readonly zone: number;
  readonly how: SubmitOptions;
  /** Submits the message under its institution's own key. */
  readonly alone: () => Promise<Submission>;
}

export interface Sheets {
  /** Returns the message as a row; undefined when its institution's own key must sign it. */
  rowFor(message: UnsignedMessage, institution: number, directory: Directory): Uint8Array | undefined;
  submit(row: RowToSend): Promise<Submission>;
}

export interface SheetsOptions {
  /** Keys of the delegate; undefined when the configuration names none. */
  readonly keys: Keys | undefined;
  readonly directory: () => Directory | undefined;
  readonly followUp: Pick<FollowUp, "submit">;
  readonly now: () => number;
}

export function createSheets({ keys, directory, followUp, now }: SheetsOptions): Sheets {
  /** Gatherers by zone and delegate, since a sheet has one of each. */
  const gatherers = new Map<string, Gatherer<RowToSend, Submission>>();
  const signerOf = (key: Uint8Array) =>
    keys?.all().find(({ signer }) => Buffer.compare(signer.publicKey, key) === 0)?.signer;

  const allAlone = (rows: readonly RowToSend[]) => Promise.all(rows.map(({ alone }) => alone()));

  async function send(rows: readonly RowToSend[], delegate: Uint8Array): Promise<readonly Submission[]> {
    const [first] = rows;
    const signer = signerOf(delegate);
    const known = directory();
    if (first === undefined || signer === undefined || known === undefined) return allAlone(rows);
    const items = rows.flatMap(({ privatePayload }) => {
      const decoded = decodePrivatePayload(privatePayload);
      return decoded.kind === "ok" ? decoded.value : [];
    });
    const sheet = buildUnsignedSheet(
      {
        chainId: Buffer.from(known.chainId).toString("hex") as Digest,
        zone: first.zone,
        delegate: signer.publicKey,
        signedAt: now(),
        privateRoot: merkleRoot(Buffer.concat(items.map((item) => privateLeaf(item, sha256)))),
      },
      Buffer.concat(rows.map(({ row }) => row)),
    );
    const signed = await signer.sign(messageSignedBytes(sheet));
    if (signed.kind === "failed") return allAlone(rows);
    setSignature(sheet, signed.signature);
    const sent = { message: sheet, privatePayload: encodePrivatePayload(items) };
    const answer = await followUp.submit(sent, rows, first.how);
    if (answer.kind === "refused") return allAlone(rows);
    // No block had the sheet before it was sent, so its outcomes come with later blocks and need not be looked up.
    const asNew = answer.kind === "accepted" ? { ...answer, height: 0, isDisputed: false } : answer;
    return rows.map(() => asNew);
  }

  return {
    rowFor(unsigned, institution, { institutions }) {
      const delegate = institutions.get(institution)?.delegate;
      const message =
        unsigned.count === 1 && delegate && signerOf(delegate.key) ? parseMessage(unsigned.message) : undefined;
      if (message?.kind !== "ok" || !delegate) return undefined;
      const { currency, amount } = readRecord(message.value.records, 0);
      const limit = delegate.limits.get(currencyByNumber(currency)?.code ?? "") ?? -1n;
      return BigInt(amount) <= limit ? rowOf(message.value) : undefined;
    },
    submit(row) {
      const { institution } = readRow(row.row, 0);
      const delegate = directory()?.institutions.get(institution)?.delegate?.key;
      if (!delegate) return row.alone();
      const name = `${row.zone}/${Buffer.from(delegate).toString("hex")}`;
      const gatherer =
        gatherers.get(name) ??
        createGatherer({
          most: maxSheetRows,
          mostBytes: maxPrivateBytes,
          sizeOf: ({ privatePayload }) => privatePayload.length + rowLength,
          send: (rows) => send(rows, delegate),
        });
      gatherers.set(name, gatherer);
      return gatherer.add(row);
    },
  };
}
