/**
 * The history of a world for the checkers: facts in order, about correct members and what reached them. Only genuine
 * evidence is recorded: a vote that its signer never signed is no fact.
 */

import type { LiquidityOrder } from "../../protocol/codec/liquidity-order.ts";
import type { Priority, RecordType } from "../../protocol/codec/record-types.ts";
import type { Ballot, Block, Digest, SeatIndex } from "../../protocol/consensus/types.ts";
import type { Action, Authority } from "../../protocol/ledger/state/governance/action.ts";
import type { ReceiptName } from "../../protocol/ledger/state/receipt-codes.ts";
import type { NotificationKind } from "../../protocol/ledger/trees/notifications.ts";
import type { Entry, Holding } from "./books/books.ts";
import type { Electorate } from "./epoch-voting-power.ts";
import type { SimClockOptions } from "./ports/sim-clock.ts";

/** Virtual time in which a healed world must do what it is asked, ms. */
export const livenessBoundMs = 60_000;

export interface SettledMessage {
  /** messageHash in hexadecimal. */
  readonly hash: string;
  /** One code for each payment in order; 0 for settled. */
  readonly codes: readonly number[];
}

/** Members, signers and powers go by node, whichever seat it has in an epoch. `at`: virtual milliseconds. */
export type Fact = { readonly at: number } & (
  | { readonly kind: "started"; readonly node: number }
  | { readonly kind: "sent-vote"; readonly node: number; readonly ballot: Ballot }
  | { readonly kind: "sent-proposal"; readonly node: number; readonly block: Digest }
  /** The member's driver made the block and is about to write it down. It may send it much later, after a restart. */
  | { readonly kind: "made-block"; readonly node: number; readonly block: Digest }
  /** The member is the first correct one to receive a faulty leader's block. */
  | { readonly kind: "saw-block"; readonly node: number; readonly block: Digest }
  /** A genuine vote (one signer) or certificate reached the member. */
  | {
      readonly kind: "reached";
      readonly node: number;
      readonly ballot: Ballot;
      readonly signers: readonly SeatIndex[];
    }
  /** The member committed the block. */
  | { readonly kind: "final"; readonly node: number; readonly height: number; readonly block: Digest }
  /** The member's ledger had this root. */
  | { readonly kind: "executed"; readonly node: number; readonly height: number; readonly root: Digest }
  | {
      readonly kind: "settled";
      readonly node: number;
      readonly height: number;
      readonly receipts: string;
      readonly messages: readonly SettledMessage[];
      /** The block's time, ms since the Unix epoch. */
      readonly time?: number;
      /** Pending payments that it ended, by their message and their number in it. */
      readonly resolutions?: readonly {
        readonly hash: string;
        readonly index: number;
        readonly code: number;
        /** The receipt code with which it was pending, and its priority at the end. */
        readonly waitedAs?: number;
        readonly priority?: Priority | undefined;
      }[];
      /** Its notices that a balance, in minor units, is beyond a floor or a ceiling. */
      readonly crossings?: readonly { readonly kind: string; readonly account: number; readonly balance: number }[];
    }
  /** The member answered `accepted` for the message. */
  | { readonly kind: "acknowledged"; readonly node: number; readonly message: string }
  /** The member's disk lacks a batch that its vote relies on: when it signed finalize, or after a restart. */
  | { readonly kind: "payload-missing"; readonly node: number; readonly block: Digest; readonly batch: Digest }
  /** The member sent a vote or proposal that a power cut at that moment would have made it forget. */
  | { readonly kind: "not-durable"; readonly node: number; readonly statement: string }
  /** The member answered a push, which says that it holds all of it, without having this message's private payload. */
  | { readonly kind: "private-dropped"; readonly node: number; readonly message: string }
  /** The member attested a zone's batch. `isHeld`: its disk had the batch with all private payloads. */
  | { readonly kind: "attested"; readonly node: number; readonly batch: Digest; readonly isHeld: boolean }
  /** The member signed notarize for the block. By seat in that epoch: its power in the zone, and its node. */
  | {
      readonly kind: "notarized-in-zone";
      readonly node: number;
      readonly block: Digest;
      readonly zone: readonly number[];
      readonly nodes: readonly number[];
    }
  /** The world has healed, and the member lacks the private payload of a new message of its zone. */
  | { readonly kind: "private-missing"; readonly node: number; readonly message: string }
  /**
   * The member accused another: of a bad signature, a provable contradiction, or bytes that no honest peer sends. `why`
   * is "evidence" when it relayed or committed a proof, regardless of which member found it.
   */
  | { readonly kind: "accused"; readonly node: number; readonly of: number; readonly why: string }
  /** The member began an epoch with this set: power by node. */
  | { readonly kind: "epoch"; readonly node: number; readonly epoch: number; readonly powers: readonly number[] }
  | { readonly kind: "quarantined"; readonly node: number; readonly height: number }
  /** An authorized transaction was executed. `refusal` is "" if it was granted. Only proposals have `id` and `nonce`. */
  | {
      readonly kind: "governed";
      readonly height: number;
      readonly authority: Authority;
      readonly action: Action;
      readonly signers: readonly string[];
      readonly refusal: string;
      readonly id?: string;
      readonly nonce?: number;
    }
  /** Enough governors want the proposal with this nonce, and nothing justifies refusing it. */
  | { readonly kind: "demanded"; readonly nonce: number; readonly action: Action["kind"] }
  /** A thief has the institution's key, and can name and replace these delegates. */
  | {
      readonly kind: "stolen";
      readonly institution: number;
      readonly key: string;
      readonly delegates: readonly string[];
    }
  /** The proposal with this nonce revokes the keys, of a site or else of this institution. */
  | {
      readonly kind: "revocation";
      readonly nonce: number;
      readonly keys: readonly string[];
      readonly institution?: number | undefined;
    }
  /** What the netting members had in force after this block. */
  | {
      readonly kind: "netting-orders";
      readonly height: number;
      readonly members: readonly { readonly bic: string; readonly hasWriter: boolean; readonly hasNotice: boolean }[];
    }
  /** The banks that had systems or people, or announced changes, by their own orders after this block. */
  | {
      readonly kind: "own-policies";
      readonly height: number;
      readonly banks: readonly { readonly bic: string; readonly hasAccess: boolean; readonly hasAnnounced: boolean }[];
    }
  /** The block moved money between these accounts and links: minor units, negative if it left. */
  | { readonly kind: "swept"; readonly height: number; readonly sweeps: readonly (readonly [number, number])[] }
  /** The block told an institution of its account. `amount`: minor units, negative for a debit. */
  | {
      readonly kind: "notified";
      readonly height: number;
      readonly about: NotificationKind;
      readonly institution: number;
      readonly account: number;
      readonly amount: number;
    }
  /**
   * The chain is `here` among linked ones. `homes`: each bank's first. `openings`, `caps`: the hub's first, by account.
   * `past`: the banks' books up to this chain's restore, which was to the height `from`.
   */
  | {
      readonly kind: "linked";
      readonly here: string;
      readonly homes: readonly string[];
      readonly openings: readonly number[];
      readonly caps: readonly number[];
      readonly past: readonly Entry[];
      readonly from: number;
    }
  /** A linked chain settled a payment or was restored, while this one was at the height. */
  | { readonly kind: "elsewhere"; readonly height: number; readonly entry: Entry }
  /** Governors want the bank to move, while this chain is at the height. */
  | { readonly kind: "move"; readonly height: number; readonly bank: number; readonly to: string }
  /** What all honest chains have, the hub first, while this one is at the height. */
  | { readonly kind: "holdings"; readonly height: number; readonly holdings: readonly Holding[] }
  /** The same when no link has anything to carry, with each chain's copy of the banks. */
  | {
      readonly kind: "at-rest";
      readonly height: number;
      readonly holdings: readonly Holding[];
      readonly directories: readonly (readonly {
        readonly key: string;
        readonly suspended: boolean;
        readonly home: string;
      }[])[];
    }
  /** A block had the message, and left it to be sent again. */
  | { readonly kind: "deferred"; readonly message: string; readonly code: number }
  /** A block had the message, and gave it no verdict. */
  | { readonly kind: "void"; readonly message: string; readonly height: number; readonly reason: ReceiptName }
  /** A bank that has sent little begins to send the message of this id, whose payments must all get the receipt. */
  | { readonly kind: "owed"; readonly id: string; readonly receipt: ReceiptName }
  /** All machines slept for so long. `at` does not count that time. */
  | { readonly kind: "time-passed"; readonly milliseconds: number }
  /** One clock or all jumped ahead by so much, or back. */
  | { readonly kind: "clock-step"; readonly milliseconds: number }
  /** All nodes lack CPU time for so long. */
  | { readonly kind: "overload"; readonly milliseconds: number }
  /** Links, clocks and disks work from now on. The message was submitted afterwards. */
  | { readonly kind: "healed"; readonly message: string }
  /** Nothing more is submitted, and a payment is scheduled for this block time. */
  | { readonly kind: "quiet"; readonly dueAt: number }
  /** Height that the member had settled when everything acknowledged had settled. */
  | { readonly kind: "caught-up"; readonly node: number; readonly height: number }
  /** Why the member was not ready at that time, "" if it was. Absent for a learner. */
  | { readonly kind: "readiness"; readonly node: number; readonly reason: string }
  /**
   * The member took a checkpoint. `kept`: the lowest height from which on every other correct member has the blocks.
   */
  | { readonly kind: "jumped"; readonly node: number; readonly from: number; readonly kept: number }
  /** The member's core held more blocks in memory than ever before. */
  | { readonly kind: "holds"; readonly node: number; readonly blocks: number }
  /** Balance of each account in minor units, after the block of this height. */
  | { readonly kind: "balances"; readonly node: number; readonly height: number; readonly accounts: readonly bigint[] }
);

export type FactOf<Kind extends Fact["kind"]> = Extract<Fact, { readonly kind: Kind }>;

/** One payment as submitted: positions in the account table, and minor units. */
export interface SubmittedPayment {
  readonly debtor: number;
  readonly creditor: number;
  readonly amount: number;
  /** Names of its UETR and second reference, which are equal only for equal ids of one institution. */
  readonly ids?: readonly string[];
  /** Names the number that it claims as a follow-up. */
  readonly number?: string | undefined;
  readonly priority?: Priority | undefined;
  /** What it may spend a reservation on, if its priority does not decide that. */
  readonly purpose?: "instant" | "other" | undefined;
  readonly type?: RecordType | undefined;
  /** The pending id that it names as a decision, hexadecimal. */
  readonly decides?: string | undefined;
  /** False for a record that passes any queue, such as an instant payment. */
  readonly mayQueue?: boolean | undefined;
  /** Present if it is a reorder: a priority, `INCR` or `DECR`. */
  readonly change?: string | undefined;
}

export interface SubmittedMessage {
  /** Its institution and message id. */
  readonly id: string;
  readonly institution: number;
  /** Equal for copies: messages with one id and the same payments. */
  readonly attempt: string;
  /** Public key, hexadecimal. */
  readonly signer: string;
  /** It is an entry of a delegate's bundle. */
  readonly isBundled?: boolean;
  /** When it expires: ms since the world began, with the time that machines slept. */
  readonly deadline: number;
  readonly payments: readonly SubmittedPayment[];
  readonly order?: LiquidityOrder | undefined;
  /** What decides when its payments may settle. `notBefore`: seconds since the Unix epoch. */
  readonly timing?: {
    readonly valueDate: number;
    readonly hours: "customer" | "interbank" | "all";
    readonly atomic?: boolean | undefined;
    readonly notBefore?: number | undefined;
  };
}

export interface History {
  /** Electorates by epoch, as the first correct member to enter it had them. */
  readonly electorates: ReadonlyMap<number, Electorate>;
  /** Hash of the block from which epoch 0 starts. */
  readonly anchor: Digest;
  readonly correct: readonly number[];
  /** Those of them that were expelled, or lost for good. */
  readonly departed: readonly number[];
  /** Errors of the members' clocks, apart from steps. */
  readonly clocks: readonly SimClockOptions[];
  readonly openings: readonly bigint[];
  /** Every block that any member proposed or served. */
  readonly blocks: ReadonlyMap<Digest, Block>;
  /** Submitted messages by messageHash, hexadecimal, and bundle entries by their hashes. */
  readonly submitted: ReadonlyMap<string, SubmittedMessage>;
  readonly facts: readonly Fact[];
}

/** A broken rule. `rule` is its name in docs/internals/simulator.md. */
export interface Violation {
  readonly rule: string;
  readonly detail: string;
  readonly at: number;
}

/** Returns each settled block once, ascending. */
export function settledBlocks(facts: readonly Fact[]) {
  const blocks = new Map(facts.filter((fact) => fact.kind === "settled").map((fact) => [fact.height, fact]));
  return [...blocks.values()].sort((a, b) => a.height - b.height);
}

/** Returns every receipt in the settled blocks, in order. `index`: the payment's number in its message. */
export function listReceipts(facts: readonly Fact[]) {
  return settledBlocks(facts).flatMap(({ height, at, messages, resolutions = [] }) => [
    ...messages.flatMap(({ hash, codes }) =>
      codes.map((code, index) => ({ hash, index, code, height, at, isResolution: false })),
    ),
    ...resolutions.map((resolution) => ({ ...resolution, height, at, isResolution: true })),
  ]);
}

/** Returns the actions that took effect, in order. An approval has none. */
export const grantedActions = (facts: readonly Fact[]) =>
  facts
    .filter((fact) => fact.kind === "governed")
    .filter(({ refusal, authority }) => refusal === "" && authority !== "approval");

export const shortHash = (hash: string): string => hash.slice(0, 8);
