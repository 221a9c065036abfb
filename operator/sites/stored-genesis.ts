/** Reads a swarm's genesis document from its ConfigMap, with the first validator set and sites that follow from it. */
import { initialChainState } from "../../protocol/ledger/state/chain-state.ts";
import { parseGenesis } from "../../protocol/ledger/state/genesis.ts";
import { type StoredObject, textAt } from "../kube/object-types-and-accessors.ts";
import { parseEntry, type ReadResult } from "../objects/state-config-maps.ts";
import type { GenesisRecord } from "../plan/observed-state-types.ts";
import { plannerSetOf } from "../plan/set-conversion.ts";
import { type Directory, directoryOf } from "./directory.ts";

interface StoredGenesis {
  readonly record: GenesisRecord;
  readonly directory: Directory;
  readonly document: Uint8Array;
  /** Id of the chain whose checkpoint this one starts from. */
  readonly restoredChainId: string | undefined;
}

/** A document may have thousands of accounts, and every reconcile reads it. */
const parsedDocuments = new WeakMap<StoredObject, StoredGenesis>();

/** Reads the genesis of the swarm of this name. */
export function readGenesis(object: StoredObject | undefined, swarm: string): ReadResult<StoredGenesis> {
  if (!object) return { kind: "none" };
  const known = parsedDocuments.get(object);
  if (known) return { kind: "found", value: known };
  const parsed = parseGenesis(parseEntry(object, "genesis.json"));
  if (parsed.kind === "refused")
    return {
      kind: "damaged",
      message: `ConfigMap ${object.metadata.name} no longer contains the chain's genesis document. Restore it from a backup.`,
    };
  const { chainName, restored, zones } = parsed.genesis;
  const state = initialChainState(parsed.genesis, parsed.chainId);
  const value = {
    record: { set: plannerSetOf(state, swarm), chainName, zones: restored ? undefined : zones },
    directory: directoryOf(state),
    document: Buffer.from(textAt(object["data"], "genesis.json"), "utf8"),
    restoredChainId: restored?.chainId,
  };
  parsedDocuments.set(object, value);
  return { kind: "found", value };
}
