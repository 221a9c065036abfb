/** A bank's connection to a gateway. The clients are minimal, because they share the machine with the swarm. */
import type { SecureContext } from "node:tls";

export interface Endpoint {
  readonly bic: string;
  readonly secureContext: SecureContext;
  /** Name in the gateway's certificate, if that is not for the loopback address. */
  readonly servername?: string;
  /** The gateway's ports, by the names in its pod. */
  readonly ports: Readonly<Record<string, number>>;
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
  /** `xml` is ASCII. */
  readonly submit: (uetr: string, xml: string) => void;
  /** Sends the pacs.002 that answers a request. */
  readonly answer?: Connection["submit"] | undefined;
  readonly close: () => void;
}

/** Connects, and follows both feeds from after their cursors; "" is a feed's start. */
export type Transport = (endpoint: Endpoint, cursors: Readonly<Record<Feed, string>>, listener: Listener) => Connection;
