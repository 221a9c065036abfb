/**
 * Receives the first state of a restored chain part by part. It is accepted if the genesis document names its root and
 * the old chain's governance set signed for it. Then it is stored as the checkpoint that the validator starts from.
 */

import { verifySignature } from "../../../lib/keys/hybrid.ts";
import { parseRecovery } from "../../../protocol/checkpoint/recovery-statement.ts";
import { digest, height as toHeight } from "../../../protocol/consensus/types.ts";
import { checkGovernors } from "../../../protocol/ledger/governance/governors.ts";
import {
  checkRecoveryStatement,
  type Recovery,
  type RestoredState,
  restoredState,
} from "../../../protocol/ledger/restore/disaster-recovery.ts";
import { decodeSnapshot, encodeSnapshot, type SnapshotContent } from "../../../protocol/ledger/snapshot-codec.ts";
import type { RestorePoint } from "../../../protocol/ledger/state/genesis.ts";
import type { Store } from "../../storage/types.ts";
import { type Chain, openFork } from "../chain/open-ledger.ts";
import { saveEra } from "../execution/receipt-history-store.ts";
import { maxStateBytes } from "./checkpoint-verification.ts";
import { type IdReceiver, receiveIds } from "./remembered-id-receiver.ts";

/** `index` counts from 0. Index 0 starts over, because the sender may have been interrupted. */
export interface StatePart {
  readonly index: number;
  readonly kind: "state" | "ids" | "end";
  /** For `end`: the signed recovery statement, JSON. */
  readonly content: Uint8Array;
}

export type StateReceiverResult =
  | { readonly kind: "more" }
  /** The state is on the volume. `root` is the state's root on the old chain. */
  | { readonly kind: "restored"; readonly height: number; readonly root: string }
  | { readonly kind: "refused"; readonly reason: string };

export interface StateReceiver {
  /** Takes one part. Calls must not overlap. Rejects with `StorageFaultError` when the disk fails. */
  receivePart(part: StatePart): Promise<StateReceiverResult>;
}

const refused = (reason: string) => ({ kind: "refused", reason }) as const;
const more: StateReceiverResult = { kind: "more" };

/** Governors that a correction names must sign as well: revoked keys do not suffice, and a mistyped one is noticed. */
function signedFirstState(chain: Chain, content: SnapshotContent, recovery: Recovery): RestoredState {
  const fault = checkRecoveryStatement(recovery, chain.chainId, content.state.governance, verifySignature);
  if (fault !== "") return refused(fault);
  const first = restoredState(content, chain.genesis, chain.chainId, chain.rules);
  if (first.kind === "refused" || content.state.governance.keys.length === 0) return first;
  const corrected = first.content.state.governance;
  const missing = checkRecoveryStatement(recovery, chain.chainId, corrected, verifySignature);
  if (missing !== "") return refused(`${missing} after the corrections`);
  const unproven = checkGovernors(content.state.governance, corrected, (key) =>
    checkRecoveryStatement(recovery, chain.chainId, { keys: [key], threshold: 1 }, verifySignature) === ""
      ? ""
      : `the governance key ${key}, which the corrections add, has not signed the recovery statement`,
  );
  return unproven === "" ? first : refused(unproven);
}

export function createStateReceiver(chain: Chain, statement: RestorePoint, store: Store): StateReceiver {
  let next = 0;
  let state: Uint8Array[] = [];
  let stateBytes = 0;
  /** Undefined before the first id comes. */
  let receiver: IdReceiver | undefined;
  const staged = store.stageIds();
  // With the leaves, later validators can join from all peers at once.
  const closed = (era: number, leaves: Uint8Array) => saveEra(store, era, leaves);

  async function reset(): Promise<void> {
    next = 0;
    state = [];
    stateBytes = 0;
    receiver = undefined;
    await staged.end();
  }

  /** Returns the state on the old chain; undefined if it is not the one that the statement names. */
  function openOriginalState() {
    const content = decodeSnapshot(state);
    if (content.kind === "refused" || content.value.state.chainId !== statement.chainId) return undefined;
    const old = { genesis: chain.genesis, chainId: digest(statement.chainId), ids: store.ids };
    const ledger = openFork(old, content.value);
    const { height, root } = ledger.executed;
    const named = height === statement.height && root === statement.stateRoot;
    return named ? { content: content.value, ledger } : undefined;
  }

  async function addIds(part: Uint8Array): Promise<StateReceiverResult> {
    const found = receiver ? undefined : openOriginalState();
    receiver ??= found && (await receiveIds(found.ledger, { staged, closed }));
    if (!receiver) return refused("the state is not the one that the recovery statement names");
    // After wrong ids or a fault of the disk, the sender has to start over.
    const following = next;
    next = 0;
    const wrong = await receiver.add(part);
    if (wrong) return refused(`the remembered ids: ${wrong}`);
    next = following;
    return more;
  }

  async function finish(signed: Uint8Array): Promise<StateReceiverResult> {
    const found = openOriginalState();
    if (!found) return refused("the state is not the one that the recovery statement names");
    const { content, ledger } = found;
    const recovery = parseRecovery(new TextDecoder().decode(signed));
    if (!recovery) return refused("the recovery statement is missing or malformed");
    const first = signedFirstState(chain, content, recovery);
    if (first.kind === "refused") return first;
    const wrong = await (receiver ?? (await receiveIds(ledger, { staged, closed }))).finish();
    if (wrong) return refused(`the remembered ids: ${wrong}`);
    const height = toHeight(statement.height);
    await staged.adopt();
    const started = openFork({ ...chain, ids: store.ids }, first.content);
    const parts = encodeSnapshot(first.content);
    await store.saveCheckpoint({ height, root: started.executed.root, proof: undefined, parts });
    return { kind: "restored", height, root: statement.stateRoot };
  }

  return {
    async receivePart({ index, kind, content }) {
      if (index === 0) await reset();
      if (index !== next) return refused(`part ${index} came where ${next} belongs`);
      next += 1;
      if (kind === "state") {
        stateBytes += content.length;
        if (receiver !== undefined || stateBytes > maxStateBytes)
          return refused("more state than a ledger has, or state after ids");
        state.push(content);
        return more;
      }
      if (kind === "ids") return addIds(content);
      try {
        return await finish(content);
      } finally {
        await reset();
      }
    },
  };
}
