/** Sends transactions to CometBFT over WebSockets and follows them to their blocks. */
import { randomFillSync } from "node:crypto";
import { z } from "zod";
import { buildMessage, creditTransfer, messageKey, recordLength } from "../../../protocol/codec/payment-message.ts";
import { zeroDigest } from "../../../protocol/consensus/types.ts";
import type { CometTarget } from "../../load/generator-ipc-messages.ts";
import { type Engine, type TrackedMessage, trackMessage } from "../../load/send-and-track-messages.ts";
import type { PreparedMessage } from "../../load/signed-message-builder.ts";

/** Number of hexadecimal characters at a transaction's beginning that identify it. */
const keyLength = 24;
const numberLength = 12;
const numberOf = (key: string): number => Number.parseInt(key.slice(-numberLength), 16);

/** Makes transactions as long as our messages with the same number of payments: a key, "=", random printable bytes. */
export function createCometMessageMaker(): (payments: number) => PreparedMessage {
  const run = Buffer.from(randomFillSync(new Uint8Array(6))).toString("hex");
  let made = 0;
  return (payments) => {
    const number = made++;
    const key = `${run}${number.toString(16).padStart(numberLength, "0")}`;
    const random = Buffer.from(randomFillSync(new Uint8Array(messageLength(payments)))).toString("base64url");
    const tx = Buffer.from(`${key}=${random}`.slice(0, messageLength(payments))).toString("base64");
    const call = { jsonrpc: "2.0", id: key, method: "broadcast_tx_async", params: { tx } };
    return { number, payments, body: Buffer.from(JSON.stringify(call)) };
  };
}

function messageLength(payments: number): number {
  const fields = {
    kind: creditTransfer,
    institution: 0,
    zone: 0,
    atomic: false,
    messageKey: messageKey(""),
    chainId: zeroDigest,
    expiry: 0,
    privateRoot: new Uint8Array(32),
  };
  return buildMessage(fields, new Uint8Array(payments * recordLength), () => new Uint8Array(64)).length;
}

const answerSchema = z.object({ id: z.string(), error: z.object({ data: z.string().optional() }).optional() });
const blockEventSchema = z.object({ height: z.string(), num_txs: z.string() });
type BlockEvent = z.infer<typeof blockEventSchema>;
const eventSchema = z.object({ result: z.object({ data: z.object({ value: blockEventSchema }) }) });
const blockSchema = z.object({
  result: z.object({ block: z.object({ data: z.object({ txs: z.array(z.string()) }) }) }),
});

interface Node {
  readonly socket: WebSocket;
  /** HTTP address of the same port. */
  readonly http: string;
  /** When this node announced each height's block, ms of `performance.now()`. */
  readonly announced: Map<number, number>;
  alive: boolean;
}

interface Entry {
  readonly flight: TrackedMessage;
  readonly message: PreparedMessage;
  readonly done: ((flight: TrackedMessage) => void) | undefined;
}

/**
 * A block's event contains the number of its transactions, not their names: during the load, the oldest ones count as
 * committed. `resolve` then reads the blocks and gives each message the time of its own block at the node that it was
 * sent to.
 */
export async function createCometEngine(target: CometTarget, refused: (reason: string) => void): Promise<Engine> {
  const pending = new Map<number, Entry>();
  /** The node that each transaction was last sent to, by number. */
  const sentTo = new Map<number, Node>();
  let nextNode = 0;
  let retries = 0;
  let readTo = 0;

  const nodes = await Promise.all(target.urls.map(openNode));
  const alive = () => nodes.filter((node) => node.alive);

  async function openNode(url: string): Promise<Node> {
    const http = url.replace(/^ws/, "http").replace(/\/websocket$/, "");
    const node: Node = { socket: new WebSocket(url), http, announced: new Map(), alive: true };
    await new Promise((resolve, reject) => {
      node.socket.addEventListener("open", resolve, { once: true });
      node.socket.addEventListener("error", () => reject(new Error(`no WebSocket at ${url}`)), { once: true });
    });
    const subscribed = new Promise((resolve) => node.socket.addEventListener("message", resolve, { once: true }));
    const params = { query: "tm.event='NewBlockEvents'" };
    node.socket.send(JSON.stringify({ jsonrpc: "2.0", id: "subscribe", method: "subscribe", params }));
    await subscribed;
    node.socket.addEventListener("message", ({ data }) => handleMessage(node, String(data)));
    node.socket.addEventListener("close", () => handleNodeLoss(node));
    return node;
  }

  function handleMessage(node: Node, text: string): void {
    const value: unknown = JSON.parse(text);
    const event = eventSchema.safeParse(value);
    if (event.success) return handleBlock(node, event.data.result.data.value);
    const { id, error } = answerSchema.parse(value);
    // The node already has a transaction that is sent again after another node died, if it was gossiped before.
    if (error && error.data !== "tx already exists in cache") return refused(error.data ?? "a call failed");
    const flight = pending.get(numberOf(id))?.flight;
    if (flight && flight.accepted < 0) flight.accepted = performance.now();
  }

  function handleBlock(node: Node, { height, num_txs: transactions }: BlockEvent): void {
    const now = performance.now();
    node.announced.set(Number(height), now);
    if (node !== alive()[0]) return;
    for (const [number, { flight, done }] of [...pending.entries().take(Number(transactions))]) {
      pending.delete(number);
      flight.settled = now;
      if (flight.accepted < 0) flight.accepted = now;
      done?.(flight);
    }
  }

  /** Sends the node's uncommitted transactions to others. */
  function handleNodeLoss(node: Node): void {
    node.alive = false;
    for (const [number, { message }] of pending) {
      if (sentTo.get(number) !== node) continue;
      retries += 1;
      sendToNextNode(message);
    }
  }

  function sendToNextNode(message: PreparedMessage): void {
    const running = alive();
    const node = running[nextNode++ % running.length];
    if (!node) return refused("every node is gone");
    sentTo.set(message.number, node);
    node.socket.send(new Uint8Array(message.body));
  }

  /** Reads new blocks and returns the heights of their transactions, by number. */
  async function readTransactionHeights(): Promise<ReadonlyMap<number, number>> {
    const [node] = alive();
    const heights = new Map<number, number>();
    for (const height of node?.announced.keys() ?? []) {
      if (height <= readTo) continue;
      readTo = height;
      const response = await fetch(`${node?.http}/block?height=${height}`);
      for (const tx of blockSchema.parse(await response.json()).result.block.data.txs)
        heights.set(numberOf(Buffer.from(tx, "base64").toString("latin1", 0, keyLength)), height);
    }
    return heights;
  }

  return {
    send(message, intended, done) {
      const flight = trackMessage(message, intended);
      pending.set(message.number, { flight, message, done });
      sendToNextNode(message);
      return flight;
    },
    inFlight: () => pending.size,
    retries: () => retries,
    rejected: () => 0,
    async resolve(flights) {
      const heights = await readTransactionHeights();
      for (const flight of flights) {
        flight.height = heights.get(flight.number) ?? 0;
        const at = sentTo.get(flight.number)?.announced.get(flight.height);
        flight.settled = at ?? alive()[0]?.announced.get(flight.height) ?? -1;
        flight.final = flight.settled;
        if (flight.accepted > flight.settled) flight.accepted = flight.settled;
      }
    },
    close() {
      for (const { socket } of nodes) socket.close();
    },
  };
}
