/** The log of a run, line by line, with a digest of all of it. Equal digests mean equal runs of a seed. */

import { createHash } from "node:crypto";
import { describeHoldings } from "./books/books.ts";
import { type Fact, type FactOf, shortHash } from "./run-history-types.ts";

export interface Trace {
  /** Adds a line for human readers: the scenario, faults, epochs, violations. */
  log(at: number, line: string): void;
  /** Adds a fact to the digest, and on request to the log. */
  fact(fact: Fact): void;
  readonly logLines: readonly string[];
  digest(): string;
}

/** `everything`: facts are part of the log. */
export function createTrace(everything = false): Trace {
  const hash = createHash("sha256");
  const logLines: string[] = [];
  /** Lines not yet hashed. Hashing many at once is cheaper. */
  let fresh = "";
  const hashFresh = () => {
    hash.update(fresh);
    fresh = "";
  };
  const add = (line: string, isLogged: boolean) => {
    fresh += `${line}\n`;
    if (fresh.length > 1 << 16) hashFresh();
    if (isLogged) logLines.push(line);
  };
  const stamp = (at: number, line: string) => `${at.toFixed(2).padStart(10)} ${line}`;
  return {
    logLines,
    log: (at, line) => add(stamp(at, line), true),
    fact: (fact) => add(stamp(fact.at, describeFact(fact)), everything || isNotable(fact)),
    digest() {
      hashFresh();
      return hash.copy().digest("hex");
    },
  };
}

function isNotable({ kind }: Fact): boolean {
  return ["started", "quarantined", "payload-missing", "not-durable", "healed", "governed", "time-passed"].includes(
    kind,
  );
}

function describeFact(fact: Fact): string {
  switch (fact.kind) {
    case "started":
      return `${fact.node} started`;
    case "sent-vote": {
      const { kind, epoch, view, block } = fact.ballot;
      return `${fact.node} says ${kind} ${epoch}/${view} ${shortHash(block)}`;
    }
    case "sent-proposal":
      return `${fact.node} proposes ${shortHash(fact.block)}`;
    case "made-block":
      return `${fact.node} makes ${shortHash(fact.block)}`;
    case "saw-block":
      return `${fact.node} sees ${shortHash(fact.block)}`;
    case "reached": {
      const { kind, epoch, view, block } = fact.ballot;
      return `${fact.node} hears ${kind} ${epoch}/${view} ${shortHash(block)} by ${fact.signers.join(" ")}`;
    }
    case "final":
      return `${fact.node} commits ${fact.height} ${shortHash(fact.block)}`;
    case "executed":
      return `${fact.node} executed ${fact.height} ${shortHash(fact.root)}`;
    case "settled":
      return `${fact.node} settled ${fact.height} ${fact.messages.map(({ hash, codes }) => `${shortHash(hash)}:${codes.join("")}`).join(" ")}`;
    case "acknowledged":
      return `${fact.node} accepted ${shortHash(fact.message)}`;
    case "payload-missing":
      return `${fact.node} has lost batch ${shortHash(fact.batch)} of block ${shortHash(fact.block)}`;
    case "not-durable":
      return `${fact.node} has sent what its disk lacks, ${fact.statement}`;
    case "attested":
      return `${fact.node} attests ${shortHash(fact.batch)}`;
    case "notarized-in-zone":
      return `${fact.node} finds the zone's certificates in ${shortHash(fact.block)} valid`;
    case "private-dropped":
      return `${fact.node} answers a push without the private payload of ${shortHash(fact.message)}`;
    case "private-missing":
      return `${fact.node} lacks the private payload of ${shortHash(fact.message)}`;
    case "accused":
      return `${fact.node} finds fault with ${fact.of}: ${fact.why}`;
    case "epoch":
      return `${fact.node} enters epoch ${fact.epoch}, powers ${fact.powers.join(" ")}`;
    case "quarantined":
      return `${fact.node} quarantined itself at ${fact.height}`;
    case "overload":
      return `an overload of ${fact.milliseconds} ms begins`;
    case "clock-step":
      return `clocks step by ${fact.milliseconds} ms`;
    case "healed":
      return `healed; message ${shortHash(fact.message)} has to settle`;
    case "caught-up":
      return `${fact.node} has settled up to ${fact.height}`;
    case "readiness":
      return `${fact.node} is ${fact.reason === "" ? "ready" : `not ready: ${fact.reason}`}`;
    case "jumped":
      return `${fact.node} goes from ${fact.from} over to a checkpoint; the others have blocks from ${fact.kept} on`;
    case "holds":
      return `${fact.node} has ${fact.blocks} blocks in memory`;
    case "balances":
      return `${fact.node} holds ${fact.accounts.join(" ")}`;
    default:
      return describePartyFact(fact);
  }
}

function describePartyFact(
  fact: Exclude<Fact, { node: number } | FactOf<"clock-step" | "overload" | "healed">>,
): string {
  switch (fact.kind) {
    case "governed":
      return `block ${fact.height} has ${fact.action.kind} (${fact.authority}): ${fact.refusal || "granted"}`;
    case "demanded":
      return `governance demands ${fact.action} in proposal ${fact.nonce}`;
    case "stolen":
      return `the key of bank ${fact.institution} is stolen`;
    case "revocation":
      return `proposal ${fact.nonce} revokes ${fact.keys.map(shortHash).join(" ")}`;
    case "netting-orders":
      return `netting members after block ${fact.height}: ${JSON.stringify(fact.members)}`;
    case "own-policies":
      return `banks' own orders in force after block ${fact.height}: ${JSON.stringify(fact.banks)}`;
    case "linked":
      return `the chain is ${fact.here}`;
    case "move":
      return `bank ${fact.bank} is to move to ${fact.to}`;
    case "swept":
      return `block ${fact.height} sweeps ${JSON.stringify(fact.sweeps)}`;
    case "notified":
      return `block ${fact.height} tells bank ${fact.institution}: ${fact.about} of ${fact.amount} on account ${fact.account}`;
    case "elsewhere":
      return `elsewhere: ${JSON.stringify(fact.entry)}`;
    case "holdings":
      return describeHoldings(fact.holdings);
    case "at-rest":
      return `links rest: ${describeHoldings(fact.holdings)}`;
    case "deferred":
      return `message ${shortHash(fact.message)} has to be sent again: ${fact.code}`;
    case "void":
      return `message ${shortHash(fact.message)} is void in block ${fact.height}: ${fact.reason}`;
    case "owed":
      return `message "${fact.id}" has to be ${fact.receipt}`;
    case "quiet":
      return `all is quiet until a payment is due at ${fact.dueAt}`;
    case "time-passed":
      return `${(fact.milliseconds / 3_600_000).toFixed(1)} hours pass`;
  }
}
