/** The chaincode's functions over a map, for tests that need no peer. e2e/extensions/exports has real ones. */

import type { SignedChain } from "../../../protocol/ledger/testing/signed-chain.ts";
import type { ExportedChain } from "../../chain.ts";
import { advance, planRestore } from "../../cursor.ts";
import type { Commit, Sink } from "../../sink.ts";
import { exportedChain, responseOf } from "../../testing/ranges.ts";
import { rangeKey } from "../chaincode/api.ts";
import { invoke } from "../chaincode/contract.ts";
import { explainFailure, type FabricClient } from "../client.ts";
import { fabricSchema } from "../config.ts";
import { createFabricSink } from "../sink.ts";

export function createMemoryChannel(chain: ExportedChain) {
  const state = new Map<string, Uint8Array>();
  const terms = { chain, writers: ["BankMSP"] };
  /** The committed transactions. Like a peer, the stub does not show one its own writes. */
  const transactions: { name: string; reads: string[]; writes: Map<string, Uint8Array> }[] = [];

  async function simulate(name: string, args: readonly string[], transient = new Map<string, Uint8Array>()) {
    const reads: string[] = [];
    const writes = new Map<string, Uint8Array>();
    const stub = {
      getBufferArgs: () => [name, ...args].map((each) => Buffer.from(each)),
      getTransient: () => transient,
      getTxID: () => String(transactions.length),
      getCreator: () => ({ mspid: "BankMSP" }),
      getState: async (key: string) => (reads.push(key) && state.get(key)) || new Uint8Array(0),
      putState: async (key: string, value: Uint8Array) => void writes.set(key, value),
      deleteState: async (key: string) => void writes.set(key, new Uint8Array(0)),
      setEvent() {},
    };
    const answer = await invoke(stub, terms).catch((error) => Promise.reject(explainFailure("memory", error)));
    return { name, reads, writes, answer };
  }

  async function commit(...call: Parameters<typeof simulate>): Promise<void> {
    const transaction = await simulate(...call);
    transactions.push(transaction);
    for (const [key, value] of transaction.writes)
      if (value.length > 0) state.set(key, value);
      else state.delete(key);
  }

  const query: FabricClient["query"] = async (name, ...args) => JSON.parse(String((await simulate(name, args)).answer));
  const client: FabricClient = {
    query,
    books: () => query("Books"),
    submit: (name, ...args) => commit(name, args),
    append: (position, range) => commit("Append", [position], new Map([[rangeKey, range]])),
    close() {},
  };

  /** `connect` may put faults between the sink and the channel. */
  function sink(connect = (_peer: string) => client): Sink {
    const config = fabricSchema.parse({ peers: ["a:1", "b:1"], channel: "a", mspId: "BankMSP", secretFolder: "a" });
    return createFabricSink(config, (_, peer) => connect(peer!));
  }

  /** Returns the commit of all blocks that the books lack, after changing them to the chain if that was restored. */
  async function nextCommit(signed: SignedChain): Promise<Commit> {
    const chain = exportedChain(signed);
    let before = await sink().open();
    const plan = before && planRestore(before, chain);
    if (plan?.kind === "restore") before = await sink().reverse(plan, chain);
    const response = responseOf(signed, (before?.height ?? 0) + 1);
    const step = advance(before, response, chain);
    if (step.kind === "refused") throw new Error(step.reason);
    return { ...step, before, response, chain };
  }

  return {
    state,
    transactions,
    client,
    simulate,
    query: <Answer = Record<string, unknown>>(...call: Parameters<typeof query>) => query<Answer>(...call),
    sink,
    nextCommit,
    catchUp: async (signed: SignedChain) => sink().commit(await nextCommit(signed)),
    /** Stands for the members' restart of their servers with other terms. */
    approve(next: ExportedChain): void {
      terms.chain = next;
    },
  };
}
