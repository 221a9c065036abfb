/**
 * Buffers a payment's retained XML in pieces that are joined once: repeated concatenation burdens the garbage
 * collector.
 */
import { maxPrivateContentBytes } from "../../protocol/codec/private-payload.ts";

/** Maximum XML retained per payment, in UTF-16 units: the limit of its private content. */
export const MAX_DETAILS = maxPrivateContentBytes;

/** Pieces that are joined at once: joining hundreds of thousands would block the event loop. */
const JOIN_BATCH_SIZE = 1024;

/** Collects pieces. This is a class because it takes one piece for each tag of a file. */
export class XmlBuffer {
  private pieces: string[] = [];
  /** Already joined pieces, with the reserved slots in between. */
  private joined: string[] = [];
  /** Length of everything since the payment began, whether kept or not. */
  private length = 0;

  /** Begins another payment. */
  begin(): void {
    this.pieces = [];
    this.joined = [];
    this.length = 0;
  }

  get isTooLong(): boolean {
    return this.length > MAX_DETAILS;
  }

  /** A payment that is too long will be refused, so no more of it is kept. */
  push(piece: string): void {
    this.length += piece.length;
    if (this.length <= MAX_DETAILS && this.pieces.push(piece) === JOIN_BATCH_SIZE) this.join();
  }

  /** Reserves a slot for a piece that is known later. */
  reserve(): (piece: string) => void {
    this.join();
    const { joined } = this;
    const slot = joined.push("") - 1;
    return (piece) => {
      this.length += piece.length;
      joined[slot] = piece;
    };
  }

  /** Returns everything since the last call. */
  drain(): string {
    const last = this.pieces.join("");
    this.pieces = [];
    if (this.joined.length === 0) return last;
    const xml = [...this.joined, last].join("");
    this.joined = [];
    return xml;
  }

  private join(): void {
    if (this.pieces.length === 0) return;
    this.joined.push(this.pieces.join(""));
    this.pieces = [];
  }
}
