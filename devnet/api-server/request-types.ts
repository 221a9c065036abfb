/** A request to the API server and its result, independent of the transport. */
import type { Json } from "./json.ts";
import type { Reply } from "./responses.ts";

export interface ServerRequest {
  readonly method: string;
  /** Path with its leading slash, still encoded. */
  readonly path: string;
  /** Returns a parameter of the query, or "". */
  readonly query: (name: string) => string;
  /** Undefined when there is no body, or no valid JSON in it. */
  readonly body: Json | undefined;
  readonly bodyBytes: number;
  readonly contentType: string;
  readonly accept: string;
  /** Field manager of writes whose query names none. */
  readonly agent: string;
  /** Ends streams when aborted. */
  readonly signal: AbortSignal;
}

export type HandlerResult =
  | { readonly kind: "reply"; readonly reply: Reply }
  | { readonly kind: "text"; readonly text: string }
  /** Lines without their newlines. */
  | { readonly kind: "lines"; readonly lines: AsyncGenerator<string, void, void> }
  /** A text stream in chunks. */
  | { readonly kind: "pieces"; readonly pieces: AsyncIterable<Uint8Array> };
