/** The chains to which a world's validators are linked: bare ledgers with signed headers, which fail only by being restored. */

import { assert } from "../../lib/assert.ts";
import type { PaymentMessage } from "../../protocol/codec/payment-message.ts";
import type { GenesisDocument } from "../../protocol/ledger/state/genesis.ts";
import type { ActionDocument } from "../../protocol/ledger/state/governance/action.ts";
import { hubName, type Peer, peerOf } from "../../protocol/ledger/state/links/peer.ts";
import { findLink } from "../../protocol/ledger/state/links/state.ts";
import { decisionOf, testGenesis } from "../../protocol/ledger/testing/chain.ts";
import { createSignedChain, membersNamed, type SignedChain } from "../../protocol/ledger/testing/signed-chain.ts";
import { Checkpoints } from "./books/checkpoints.ts";
import { shardNames } from "./books/views.ts";
import { accountNamed, banks, type Keyring, tradeAccountOf, tradeCap } from "./parties.ts";

export interface Layout {
  /** The chain that the shipped validators run. */
  readonly here: string;
  /** Each bank's first home. */
  readonly homes: readonly string[];
}

const tradeAccounts = banks.map((bank) => ({
  ...accountNamed(tradeAccountOf(bank)),
  openingBalance: 1_000,
  debitCap: tradeCap,
}));

export type OtherChains = ReturnType<typeof createOtherChains>;

/** All chains have the same first governors, whose keys `keys` holds. Times are ms since the Unix epoch. */
export function createOtherChains({ here, homes }: Layout, keys: Keyring) {
  const chains = new Map<string, SignedChain>();
  const checkpoints = new Map<string, Checkpoints>();
  let restores = 0;
  let governance: GenesisDocument["governance"] | undefined;
  const peer = (name: string, time: number) => peerOf({ config: chains.get(name)!.ledger().epochConfig, time });

  function add(name: string, genesis: Partial<GenesisDocument>): void {
    assert(governance !== undefined, "the world's own chain is founded first");
    chains.set(name, createSignedChain(testGenesis({ members: membersNamed(name), governance, ...genesis })));
  }

  /** Returns the chain, whose next block has this time if it can. */
  function wake(name: string, time: number): SignedChain {
    const chain = chains.get(name)!;
    const { links } = chain.ledger().state;
    // A hub cannot wait for a shard of which it has never heard.
    if (links?.shard || shardNames.every((shard) => findLink(links, shard)))
      checkpoints.getOrInsertComputed(name, () => new Checkpoints()).save(chain.ledger());
    // The chain adds a second of its own.
    chain.wait(Math.max(1, time - chain.now()) - 1_000);
    return chain;
  }

  return {
    chains: chains as ReadonlyMap<string, SignedChain>,
    peer,
    /** Height from which on the shipped chain has all its links, so that it may be restored to there. */
    linkedAt: here === hubName ? Number.POSITIVE_INFINITY : 0,
    /** Returns the shipped validators' first genesis, given that of a swarm without links. */
    found(unlinked: GenesisDocument): GenesisDocument {
      const { time } = unlinked;
      const accounts = [...unlinked.accounts!, ...tradeAccounts];
      governance = { threshold: unlinked.governance.threshold, keys: unlinked.governance.keys };
      const institutions = unlinked.institutions?.map((bank, i) =>
        homes[i] === hubName ? bank : { ...bank, home: homes[i]! },
      );
      if (here === hubName) return { ...unlinked, institutions, accounts };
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
    /** Executes a decision of the chain's governors. Returns why it is refused; "" if it is granted. */
    govern(name: string, time: number, action: ActionDocument): string {
      const chain = wake(name, time);
      const { state, executed } = chain.ledger();
      const signers = state.governance.keys.map(keys.holderOf);
      chain.execute([], [], [decisionOf(chain.chainId, time, action, executed.height, signers)]);
      return chain.newest().governance[0]!.reason;
    },
    /** Restores the chain to a height that `draw` picks below a bound, as blocks before the newest. Returns that height. */
    restore(name: string, draw: (bound: number) => number): number | undefined {
      const saved = checkpoints.get(name);
      if (!saved?.count) return undefined;
      chains.set(name, saved.restore(chains.get(name)!.ledger(), draw(saved.count), `${name}-restored-${++restores}`));
      return chains.get(name)!.ledger().executed.height;
    },
  };
}
