/** The XML kept of a payment, in pieces joined once: a string grown by concatenation burdens the garbage collector. */
import { maxPrivateContent } from "../../protocol/codec/private-payload.ts";

/** Most XML kept of one payment, in UTF-16 units: the limit of its private content. */
export const MAX_DETAILS = maxPrivateContent;

/** Pieces that are joined at once: to join hundreds of thousands would take a long turn. */
const JOINED_AT_ONCE = 1024;

/** Collects pieces. This is a class because it takes one piece for each tag of a file. */
export class KeptXml {
  private pieces: string[] = [];
  /** What was joined already, with the places that are reserved in between. */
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
    if (this.length <= MAX_DETAILS && this.pieces.push(piece) === JOINED_AT_ONCE) this.join();
  }

  /** Reserves the place of a piece that is known later. */
  reserve(): (piece: string) => void {
    this.join();
    const { joined } = this;
    const place = joined.push("") - 1;
    return (piece) => {
      this.length += piece.length;
      joined[place] = piece;
    };
  }

  /** Returns everything since the last call. */
  take(): string {
    this.join();
    const xml = this.joined.join("");
    this.joined = [];
    return xml;
  }

  private join(): void {
    if (this.pieces.length === 0) return;
    this.joined.push(this.pieces.join(""));
    this.pieces = [];
  }
}
