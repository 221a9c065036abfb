/** A bank's connection to a gateway. Unlike the test kit's bank, these are minimal: they share the swarm's cores. */
import type { SecureContext } from "node:tls";

export interface Endpoint {
  readonly bic: string;
  readonly secureContext: SecureContext;
  /** The name in the gateway's certificate; "" if that has only its address. */
  readonly servername: string;
  /** The gateway's ports on 127.0.0.1. */
  readonly ports: { readonly clients: number; readonly grpc: number };
}

export type Feed = "deliveries" | "reports";

export interface Listener {
  readonly accepted: (uetr: string) => void;
  /** The gateway had no room for the document. */
  readonly throttled: (uetr: string) => void;
  /** `text` contains the entry's XML. */
  readonly entry: (feed: Feed, cursor: string, uetrs: readonly string[], text: string) => void;
  /** Present if the bank decides on payments to it. `messageId` is that of the request. gRPC only. */
  readonly request?: ((messageId: string, uetr: string) => void) | undefined;
  readonly failed: (reason: string) => void;
}

export interface Connection {
  /** `xml` has one character for each byte. */
  readonly submit: (uetr: string, xml: string) => void;
  /** Sends the pacs.002 that answers a request. */
  readonly answer?: Connection["submit"] | undefined;
  readonly close: () => void;
}

/** Connects, and follows both feeds from after their cursors; "" is a feed's start. */
export type Transport = (endpoint: Endpoint, cursors: Readonly<Record<Feed, string>>, listener: Listener) => Connection;
