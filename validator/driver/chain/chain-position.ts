/** This validator's position on the chain: the executed ledger and the current epoch. All components read it. */
import { type Block, digest, type Parameters } from "../../../protocol/consensus/types.ts";
import { type MemberKeys, memberKeys } from "../../../protocol/crypto/bls.ts";
import type { SettlementLedger } from "../../../protocol/ledger/block-execution.ts";
import type { Store } from "../../storage/types.ts";
import type { PeerName } from "../io-interfaces.ts";
import { type ChainView, createChainView } from "./executed-state-view.ts";
import { type Chain, ledgerFromCheckpoint, ledgerFromGenesis } from "./open-ledger.ts";
import { createMembership, type Membership } from "./seat-mapping.ts";

interface Epoch {
  readonly keys: MemberKeys;
  readonly membership: Membership;
}

export interface ChainPosition {
  readonly ledger: () => SettlementLedger;
  readonly view: ChainView;
  readonly keys: () => MemberKeys;
  readonly membership: () => Membership;
  /** Called when the ledger has executed the block. */
  passed(block: Block): void;
  /** Returns the epoch that begins after an executed closing block. */
  epochAfter(closing: Block): Epoch;
  enter(epoch: Epoch): void;
  /** Replaces the ledger; `time` is that of its newest block. */
  jump(ledger: SettlementLedger, time: number): void;
}

interface ChainPositionOptions {
  readonly chain: Chain;
  readonly store: Store;
  readonly peerName: (peerKey: string) => PeerName;
  readonly parameters?: Partial<Parameters>;
}

/** Opens the position at the newest checkpoint on the volume, else at genesis. `ownKey`: peer key, hexadecimal. */
export function openChainPosition(options: ChainPositionOptions, ownKey: string): ChainPosition {
  const { chain, store, peerName, parameters } = options;
  const kept = store.recovered.checkpoint;
  const statement = chain.genesis.restored;
  const opened = kept ? ledgerFromCheckpoint(chain, store.ids, kept.parts) : ledgerFromGenesis(chain, store.ids);
  if (!opened) throw new Error(`the checkpoint at height ${kept?.height} is no snapshot`);
  let ledger = opened;
  let epoch = epochOf(ledger.epochConfig);
  let time = epoch.keys.config.anchor.time;

  function epochOf(config: MemberKeys["config"]): Epoch {
    const keys = memberKeys({ ...config, parameters: { ...config.parameters, ...parameters } });
    return { keys, membership: createMembership(keys.config, ownKey, peerName) };
  }

  return {
    ledger: () => ledger,
    view: createChainView(
      () => ledger,
      () => time,
      statement && { chainId: digest(statement.chainId), height: statement.height },
    ),
    keys: () => epoch.keys,
    membership: () => epoch.membership,
    passed(block) {
      time = block.header.time;
    },
    epochAfter: (closing) => epochOf(ledger.nextEpoch(closing)),
    enter(next) {
      epoch = next;
    },
    jump(other, at) {
      ledger = other;
      time = at;
    },
  };
}
