/** The package has no types of its own. These are the parts that are used. */
declare module "ws" {
  import type { EventEmitter } from "node:events";
  import type { IncomingMessage } from "node:http";
  import type { RequestOptions } from "node:https";
  import type { Duplex, DuplexOptions } from "node:stream";

  interface Limits {
    readonly perMessageDeflate?: boolean;
    readonly maxPayload?: number;
  }
  export class WebSocket extends EventEmitter {
    constructor(url: string, protocol: string, options: RequestOptions & Limits);
    pause(): void;
    resume(): void;
    terminate(): void;
  }
  export class WebSocketServer extends EventEmitter {
    constructor(options: { readonly noServer: true });
    handleUpgrade(request: IncomingMessage, socket: Duplex, head: Buffer, done: (socket: WebSocket) => void): void;
  }
  /** Each write is one message. Destroying the stream ends the connection. */
  export function createWebSocketStream(socket: WebSocket, options?: DuplexOptions): Duplex;
}
