/** The chains to which a world's validators are linked: bare ledgers with signed headers, which never fail. */

import { assert } from "../../lib/assert.ts";
import type { PaymentMessage } from "../../protocol/codec/payment-message.ts";
import type { GenesisDocument } from "../../protocol/ledger/state/genesis.ts";
import type { ActionDocument } from "../../protocol/ledger/state/governance/action.ts";
import { hubName, type Peer, peerOf } from "../../protocol/ledger/state/links/peer.ts";
import { decisionOf, testGenesis } from "../../protocol/ledger/testing/chain.ts";
import { createSignedChain, membersNamed, type SignedChain } from "../../protocol/ledger/testing/signed-chain.ts";
import type { Keyring } from "./parties.ts";

export interface Layout {
  /** The chain that the shipped validators run. */
  readonly here: string;
  /** Each bank's first home. */
  readonly homes: readonly string[];
}

export type OtherChains = ReturnType<typeof createOtherChains>;

/** All chains have the same first governors, whose keys `keys` holds. Times are ms since the Unix epoch. */
export function createOtherChains({ here, homes }: Layout, keys: Keyring) {
  const chains = new Map<string, SignedChain>();
  let governance: GenesisDocument["governance"] | undefined;
  const peer = (name: string, time: number) => peerOf({ config: chains.get(name)!.ledger().epochConfig, time });

  function add(name: string, genesis: Partial<GenesisDocument>): void {
    assert(governance !== undefined, "the world's own chain is founded first");
    chains.set(name, createSignedChain(testGenesis({ members: membersNamed(name), governance, ...genesis })));
  }

  /** Returns the chain, whose next block has this time if it can. */
  function wake(name: string, time: number): SignedChain {
    const chain = chains.get(name)!;
    // The chain adds a second of its own.
    chain.wait(Math.max(1, time - chain.now()) - 1_000);
    return chain;
  }

  return {
    chains: chains as ReadonlyMap<string, SignedChain>,
    peer,
    /** Returns the shipped validators' first genesis, given that of a swarm without links. */
    found(unlinked: GenesisDocument): GenesisDocument {
      const { time, accounts } = unlinked;
      governance = { threshold: unlinked.governance.threshold, keys: unlinked.governance.keys };
      const institutions = unlinked.institutions?.map((bank, i) =>
        homes[i] === hubName ? bank : { ...bank, home: homes[i]! },
      );
      if (here === hubName) return { ...unlinked, institutions };
      add(hubName, { time, institutions, accounts });
      return { ...unlinked, institutions: [], accounts: [], shard: { name: here, hub: peer(hubName, time) } };
    },
    addShard: (name: string, hub: Peer) =>
      add(name, { time: hub.time, institutions: [], accounts: [], shard: { name, hub } }),
    /** Executes a block, and returns the first receipt code of each message. */
    execute(name: string, time: number, messages: readonly PaymentMessage[] = []): readonly number[] {
      const chain = wake(name, time);
      chain.execute(messages);
      return chain.newest().messages.map(({ codes }) => codes[0]!);
    },
    /** Executes a decision of the chain's governors. Throws if it is refused. */
    govern(name: string, time: number, action: ActionDocument): void {
      const chain = wake(name, time);
      const { state, executed } = chain.ledger();
      const signers = state.governance.keys.map(keys.holderOf);
      chain.execute([], [], [decisionOf(chain.chainId, time, action, executed.height, signers)]);
      const { reason } = chain.newest().governance[0]!;
      if (reason !== "") throw new Error(`${name} refuses ${action.kind}: ${reason}`);
    },
  };
}
