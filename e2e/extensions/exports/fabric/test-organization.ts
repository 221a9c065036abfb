/** An organization of the test network: it endorses on a world state of its own, and validates blocks when it gets them. */
import { ledger, peer } from "@hyperledger/fabric-protos";
import type { ChaincodeStream, Context } from "./chaincode-stream.ts";

const { VALID, MVCC_READ_CONFLICT } = peer.TxValidationCode;
export type Outcome = typeof VALID | typeof MVCC_READ_CONFLICT;

/** Keys begin with the name of their chaincode. */
interface ReadWriteSet {
  /** The version of each key; 0 if it was absent. */
  readonly reads: Map<string, number>;
  readonly writes: Map<string, Uint8Array>;
}

export interface Endorsement extends ReadWriteSet {
  readonly id: string;
  readonly response: peer.Response;
  /** What an endorser signs: the response, the event, and the keys that were read and written. */
  readonly action: Uint8Array;
}

export type Proposal = Pick<Context, "id" | "channel" | "proposal"> & { readonly spec: peer.ChaincodeSpec };

/** Returns a new Protobuf message. */
export function build<T>(Message: new () => T, fill: (message: T) => void): T {
  const message = new Message();
  fill(message);
  return message;
}

/** Like Fabric, it sorts the keys, so the order of a chaincode's calls does not matter. */
function encodeSets({ reads, writes }: ReadWriteSet): Uint8Array {
  const { KVRWSet, Version } = ledger.rwset.kvrwset;
  const sets = new KVRWSet();
  for (const key of [...reads.keys()].sort()) {
    const read = sets.addReads();
    read.setKey(key);
    read.setVersion(build(Version, (it) => it.setBlockNum(reads.get(key)!)));
  }
  for (const key of [...writes.keys()].sort()) {
    const write = sets.addWrites();
    write.setKey(key);
    write.setValue(writes.get(key)!);
  }
  return sets.serializeBinary();
}

export type Organization = ReturnType<typeof createOrganization>;

export function createOrganization(mspId: string) {
  const chaincodes = new Map<string, ChaincodeStream>();
  const outcomes = new Map<string, PromiseWithResolvers<Outcome>>();
  const outcomeOf = (id: string) => outcomes.getOrInsertComputed(id, () => Promise.withResolvers());
  // Each block replaces the map, so a running simulation keeps the state with which it began.
  let state = new Map<string, { readonly value: Uint8Array; readonly version: number }>();
  let version = 0;

  /** Like a peer, it does not show a transaction its own writes. Rejects if the chaincode answers with an error. */
  async function simulate({ spec, ...transaction }: Proposal): Promise<Endorsement> {
    const snapshot = state;
    const sets: ReadWriteSet = { reads: new Map(), writes: new Map() };
    async function invoke(called: peer.ChaincodeSpec): Promise<peer.ChaincodeMessage> {
      const [name = ""] = called.getChaincodeId()!.getName().split("/");
      const chaincode = chaincodes.get(name);
      if (!chaincode) throw new Error(`chaincode ${name} not found`);
      function read(key: string): Uint8Array {
        const stored = snapshot.get(`${name}/${key}`);
        sets.reads.set(`${name}/${key}`, stored?.version ?? 0);
        return stored?.value ?? new Uint8Array(0);
      }
      const write = (key: string, value: Uint8Array) => void sets.writes.set(`${name}/${key}`, value);
      return chaincode.execute(called.getInput()!, { ...transaction, read, write, invoke });
    }
    const completed = await invoke(spec);
    const response = peer.Response.deserializeBinary(completed.getPayload_asU8());
    if (response.getStatus() >= 400)
      throw new Error(`chaincode response ${response.getStatus()}, ${response.getMessage()}`);
    const action = build(peer.ChaincodeAction, (it) => {
      it.setResponse(response);
      it.setEvents(completed.getChaincodeEvent()?.serializeBinary() ?? "");
      it.setResults(encodeSets(sets));
    });
    return { ...sets, id: transaction.id, response, action: action.serializeBinary() };
  }

  function commit(block: readonly Endorsement[]): void {
    state = new Map(state);
    for (const { id, reads, writes } of block) {
      version++;
      const isValid = reads.entries().every(([key, seen]) => (state.get(key)?.version ?? 0) === seen);
      for (const [key, value] of isValid ? writes : [])
        if (value.length > 0) state.set(key, { value, version });
        else state.delete(key);
      outcomeOf(id).resolve(isValid ? VALID : MVCC_READ_CONFLICT);
    }
  }

  return {
    mspId,
    chaincodes,
    simulate,
    commit,
    /** Resolves once this organization has committed the transaction, and so never for one that was lost. */
    committed: (id: string): Promise<Outcome> => outcomeOf(id).promise,
  };
}
