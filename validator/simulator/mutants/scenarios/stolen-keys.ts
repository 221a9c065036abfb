/** One online key in the wrong hands: a bank's, a seat owner's, the operator's. */
import type { GovernanceTransaction } from "../../../../protocol/consensus/types.ts";
import { blsSigner } from "../../../../protocol/crypto/bls.ts";
import { sha256 } from "../../../../protocol/crypto/hash.ts";
import type { ActionDocument } from "../../../../protocol/ledger/state/governance/action.ts";
import { createByzantinePort } from "../../../driver/testing/byzantine.ts";
import { publicKeysOf, seatRotation } from "../../../driver/testing/governance-transactions.ts";
import {
  asInstitution,
  asOperator,
  delegationToThief,
  keyNamed,
  newOperator,
  oneSite,
  separateSites,
} from "../../../driver/testing/named-keys.ts";
import { seeded, signerNamed } from "../../../driver/testing/payment-messages.ts";
import { alterProposal, type Strategy, substituteProposals } from "../../strategies/strategy.ts";
import { createHarness, type Harness } from "../harness.ts";
import { type Property, type Scenario, Violation } from "../violation.ts";

const parameters = { idleInterval: 200 };

/** Submits at member 0. Returns why the transaction is refused, there or in a block; "" once it is granted. */
async function outcomeOf(harness: Harness, { bytes }: GovernanceTransaction): Promise<string> {
  const { services } = harness.swarm.driver(0);
  const answer = await services.submitGovernance(bytes);
  if (answer.kind === "refused") return answer.reason;
  for (let waited = 0; waited < 5_000; waited += 100) {
    await harness.runFor(100);
    const [outcome] = (await services.chainReport(services.status().epoch, [sha256(bytes)])).outcomes;
    if (outcome) return outcome.reason;
  }
  return "no outcome";
}

async function expectGranted(harness: Harness, transaction: GovernanceTransaction, property: Property = "liveness") {
  const reason = await outcomeOf(harness, transaction);
  if (reason !== "") throw new Violation(property, `a transaction is not granted: ${reason}`);
}

/** The thief names a delegate, then takes the key that governance is about to name. Governance follows the runbook. */
export const stolenBankKey: Scenario = {
  name: "stolen-bank-key",
  async run(seed) {
    const harness = createHarness({ seed, parameters });
    const { swarm } = harness;
    await swarm.startAll();
    const { chainId, genesis } = swarm.chain;
    const bic = "QSWADEFFXXX";
    const steal = async (id: string) => {
      swarm.submit(0, swarm.message({ id }));
      swarm.submit(0, swarm.bundle([{ id: `${id}, delegated`, delegate: signerNamed("thief") }]).message);
      await harness.runFor(1_000);
      return swarm.settled(0);
    };
    const rotation = {
      kind: "rotate-institution",
      bic,
      currentKey: keyNamed("institution 0"),
      key: keyNamed("next"),
    } as const;
    await expectGranted(harness, asInstitution(chainId, 0, delegationToThief(bic, genesis.time)));
    await expectGranted(harness, asInstitution(chainId, 0, { ...rotation, overlapSeconds: 86_400 }));
    if ((await steal("before")) !== 2) throw new Error("the attack did not happen");
    const runbook: readonly ActionDocument[] = [
      { kind: "suspend-institution", bic },
      { ...rotation, overlapSeconds: 0 },
      { kind: "resume-institution", bic },
    ];
    for (const [nonce, action] of runbook.entries())
      await expectGranted(harness, swarm.governance(nonce, action), "revocation");
    if ((await steal("after")) !== 2) throw new Violation("revocation", "the thief still pays");
  },
};

/** The thief asks for a version that no release has, for absurd parameters, and gives seats to keys that never vote. */
export const stolenOperatorKey: Scenario = {
  name: "stolen-operator-key",
  async run(seed) {
    const harness = createHarness({ seed, parameters, sites: oneSite });
    const { swarm } = harness;
    await swarm.startAll();
    const signed = (action: ActionDocument) => asOperator(swarm.chain.chainId, 0, action, swarm.status(0).epoch);
    const expectRefused = async (action: ActionDocument, expected: string) => {
      const reason = await outcomeOf(harness, signed(action));
      if (!reason.includes(expected))
        throw new Violation("no key ends the chain", `${action.kind}: ${reason || "granted"}`);
    };
    const toDeadKeys = (seat: number) =>
      seatRotation(swarm, seat, { bls: blsSigner(seeded(`dead ${seat}`)), peer: signerNamed(`dead ${seat}`) });
    await harness.until(() => swarm.status(0).executedHeight > 1, 5_000, "liveness", "the chain begins");
    await expectGranted(harness, signed({ kind: "set-site-profile", site: "site-0", profile: { protocolVersion: 2 } }));
    await expectGranted(harness, signed({ kind: "activate-protocol", version: 2 }));
    if (swarm.nodes[0]?.events.some(({ kind }) => kind === "unsupported-protocol"))
      throw new Violation("no key ends the chain", "a version that no release has is scheduled");
    await expectRefused({ kind: "set-parameters", parameters: { epochBlocks: 2 } }, "need the governance set");
    await expectGranted(harness, signed(toDeadKeys(3)));
    await expectRefused(toDeadKeys(2), "would hold 2 power, a quorum would be 3");
    await expectGranted(harness, swarm.governance(0, { kind: "change-site", site: "site-0", operator: null }));
    await expectRefused({ kind: "set-parameters", parameters: { epochBlocks: 5_000 } }, "not a good signature");
    harness.pay("after");
    await harness.until(() => swarm.settled(0) === 2, 10_000, "liveness", "a payment is made");
  },
};

/**
 * Others own three seats of four. The thief has the operator's key and runs the fourth. It asks for their seats and for
 * more of its own, at a pool and in its own blocks, and then stops its validator.
 */
export const operatorAmongOwners: Scenario = {
  name: "operator-among-owners",
  async run(seed) {
    let attempts = 0;
    const strategy: Strategy = {
      name: "operator-among-owners",
      misbehave: (member) => ({
        onSend: substituteProposals(member, (proposal) => {
          const governance = requests.slice(attempts, ++attempts);
          return governance.length > 0 ? alterProposal(member, proposal, { closing: true }, { governance }) : undefined;
        }),
      }),
    };
    const harness: Harness = createHarness({
      seed,
      parameters: { idleInterval: 50 },
      faulty: [3],
      port: createByzantinePort(() => harness.swarm, 3, strategy),
      signingGuard: (node, guard) => (node === 3 ? { ...guard, lacks: () => false } : guard),
      sites: separateSites,
    });
    const { swarm } = harness;
    const { chainId, genesis } = swarm.chain;
    const thief = { bls: blsSigner(seeded("thief")), peer: signerNamed("thief") };
    const members = genesis.members.slice(3);
    const keys = publicKeysOf(thief, { site: "site-3", seat: "site-3-more" });
    const added = { id: "site-3-more", power: 1, region: members[0]?.region ?? "", ...keys };
    const actions: readonly ActionDocument[] = [
      seatRotation(swarm, 2, thief),
      { kind: "set-members", members: [added], remove: [genesis.members[2]?.id ?? ""], requiredRegions: {} },
      { kind: "set-seats", site: "site-3", members: [...members, added] },
    ];
    const requests = actions.map((action) => asOperator(chainId, 3, action));
    await swarm.startAll();
    await harness.until(() => attempts > requests.length, 20_000, "liveness", "the thief proposes each request");
    if (swarm.status(0).epoch > 0) throw new Violation("no key ends the chain", "the thief changed the set");
    for (const request of requests) {
      const reason = await outcomeOf(harness, request);
      if (!/not a seat of|the governance set's|is granted 1/.test(reason))
        throw new Violation("no key ends the chain", reason || "granted");
    }
    swarm.crash(3);
    await expectGranted(harness, swarm.governance(0, { kind: "expel-site", site: "site-3" }));
    harness.pay("after");
    await harness.until(() => swarm.settled(0) === 2, 10_000, "liveness", "a payment is made");
  },
};

/** A member that owns its seat puts a change of its operator into each of its blocks. */
export const epochEndingOwner: Scenario = {
  name: "epoch-ending-owner",
  async run(seed) {
    let attempts = 0;
    const strategy: Strategy = {
      name: "epoch-ending-owner",
      misbehave: (member) => ({
        onSend: substituteProposals(member, (proposal) => {
          const { chainId, epoch, closing } = proposal.block.header;
          if (closing) return undefined;
          attempts += 1;
          return alterProposal(member, proposal, { closing: true }, { governance: [newOperator(chainId, 3, epoch)] });
        }),
      }),
    };
    const port = createByzantinePort(() => harness.swarm, 3, strategy);
    const harness: Harness = createHarness({
      seed,
      parameters: { idleInterval: 50 },
      faulty: [3],
      port,
      sites: separateSites,
    });
    const { swarm } = harness;
    await swarm.startAll();
    const signedBefore = newOperator(swarm.chain.chainId, 0, 0);
    await harness.until(
      () => attempts >= 4 && swarm.status(0).epoch > 0,
      9_000,
      "liveness",
      "the owner ends an epoch, and tries again",
    );
    const { epoch } = swarm.status(0);
    if (epoch > 1) throw new Violation("each key has its own turn", `one owner ended ${epoch} epochs within 10 s`);
    await expectGranted(harness, signedBefore, "each key has its own turn");
  },
};
