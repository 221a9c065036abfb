/** Sends messages and bundles to CometBFT over WebSockets, one in each transaction, and follows them to their blocks. */
import { z } from "zod";
import type { CometTarget } from "../generator-ipc-messages.ts";
import { createBundleMaker } from "../signed-message-builder.ts";
import type { LedgerState, PeerClient } from "./engine.ts";

const answerSchema = z.object({
  id: z.string(),
  result: z.object({ code: z.number().optional() }).optional(),
  error: z.object({ data: z.string().optional() }).optional(),
});
const executedSchema = z.object({ attributes: z.array(z.object({ key: z.string(), value: z.string() })).nullish() });
const eventSchema = z.object({
  result: z.object({ data: z.object({ value: z.object({ events: z.tuple([executedSchema]) }) }) }),
});
const querySchema = z.object({ result: z.object({ response: z.object({ info: z.string() }) }) });
const stateSchema = z.object({ payments: z.number(), balances: z.array(z.number()) });

interface Transaction {
  readonly call: Uint8Array<ArrayBuffer>;
  readonly accepted: () => void;
  readonly resolve: (rejected: number) => void;
  readonly reject: (error: Error) => void;
  sentTo?: WebSocket | undefined;
}

/** A transaction counts as committed when the first node announces its block. */
export async function connectCometBft(target: CometTarget): Promise<PeerClient> {
  const pending = new Map<string, Transaction>();
  const seal = createBundleMaker(target, (bundle) => bundle);
  let sockets = await Promise.all(target.urls.map(subscribe));
  let [nextNode, retries] = [0, 0];

  function handleMessage(value: unknown): void {
    const { id, result, error } = answerSchema.parse(value);
    if (id === "subscribe")
      for (const { key, value: rejected } of eventSchema.parse(value).result.data.value.events[0].attributes ?? []) {
        pending.get(key)?.resolve(Number(rejected));
        pending.delete(key);
      }
    // The node already has a transaction that is sent again after another node died, if it was gossiped before.
    else if (result?.code === 0 || error?.data === "tx already exists in cache") pending.get(id)?.accepted();
    else pending.get(id)?.reject(new Error(error?.data ?? "CheckTx failed"));
  }

  function send(transaction: Transaction): void {
    transaction.sentTo = sockets[nextNode++ % sockets.length];
    if (transaction.sentTo) transaction.sentTo.send(transaction.call);
    else transaction.reject(new Error("every node is gone"));
  }

  for (const socket of sockets) {
    socket.addEventListener("message", ({ data }) => handleMessage(JSON.parse(String(data))));
    socket.addEventListener("close", () => {
      sockets = sockets.filter((other) => other !== socket);
      const orphans = [...pending.values()].filter(({ sentTo }) => sentTo === socket);
      retries += orphans.length;
      orphans.forEach(send);
    });
  }

  return {
    lanes: sockets.length,
    submit: ({ records, message = seal(records) }, accepted) =>
      new Promise((resolve, reject) => {
        const bytes = Buffer.from(message.buffer, message.byteOffset, message.length);
        // The start of the signature, as in the ledger's events.
        const id = bytes.toString("hex", 160, 172);
        const json = `{"jsonrpc":"2.0","id":"${id}","method":"broadcast_tx_sync","params":["${bytes.toString("base64")}"]}`;
        const transaction = { call: Buffer.from(json, "latin1"), accepted, resolve, reject };
        pending.set(id, transaction);
        send(transaction);
      }),
    readReplicas: () => Promise.all(sockets.map(readLedger)),
    retries: () => retries,
    close() {
      for (const socket of sockets) socket.close();
    },
  };
}

function subscribe(url: string): Promise<WebSocket> {
  const socket = new WebSocket(url);
  const call = { jsonrpc: "2.0", id: "subscribe", method: "subscribe", params: { query: "tm.event='NewBlockEvents'" } };
  socket.addEventListener("open", () => socket.send(JSON.stringify(call)));
  return new Promise((resolve, reject) => {
    socket.addEventListener("message", () => resolve(socket), { once: true });
    socket.addEventListener("error", () => reject(new Error(`no WebSocket at ${url}`)));
  });
}

async function readLedger({ url }: WebSocket): Promise<LedgerState> {
  const response = await fetch(`http://${new URL(url).host}/abci_query`);
  return stateSchema.parse(JSON.parse(querySchema.parse(await response.json()).result.response.info));
}
