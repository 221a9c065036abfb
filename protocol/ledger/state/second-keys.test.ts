import { expect, test } from "vitest";
import { hybridSigner, verifySignature } from "../../../lib/keys/hybrid.ts";
import { parseRecovery, signRecovery } from "../../checkpoint/recovery-statement.ts";
import { toHex } from "../../codec/binary-reader-writer.ts";
import { missingSecondSignature } from "../../codec/signature.ts";
import type { GovernanceTransaction } from "../../consensus/types.ts";
import { maxHybridApprovals } from "../governance/proposals.ts";
import { checkRecoveryStatement } from "../restore/disaster-recovery.ts";
import { signAction, testChain } from "../testing/chain.ts";
import { memberTerms, opening } from "../testing/netting.ts";
import type { ActionDocument } from "./governance/action.ts";
import {
  buildInstitutionTransaction,
  buildProposalTransaction,
  buildSiteTransaction,
  transactionHash,
} from "./governance/transaction.ts";

function signerOf(fill: number, hybrid = true) {
  const signer = hybridSigner(Buffer.alloc(32, fill), hybrid ? Buffer.alloc(32, ~fill) : undefined);
  return {
    ...signer,
    key: toHex(signer.publicKey),
    stripped: (bytes: Uint8Array) => signer.sign(bytes).subarray(0, 64),
  };
}

const [governor, bank, classical] = [signerOf(1), signerOf(2), signerOf(3, false)];
const bic = "QSWADEFFXXX";
const delegate = { key: classical.key, limits: [] };

function start(
  institution: { key: string; delegate?: typeof delegate },
  governance = { threshold: 1, keys: [governor.key] },
  genesis = {},
) {
  const chain = testChain(
    { institutions: [{ bic, ...institution }], accounts: [], governance, ...genesis },
    { verify: verifySignature },
  );
  const execute = (each: GovernanceTransaction) =>
    chain.execute([], { governance: [each] }, { closing: each.closesEpoch }).governance[0]?.reason;
  return {
    chain,
    execute,
    decide: (action: ActionDocument, sign = governor.sign) => execute(signAction(chain, action, undefined, sign)),
    order: (action: ActionDocument, sign = bank.sign) =>
      execute(buildInstitutionTransaction(chain.chainId, action, sign)),
  };
}

test("orders, decisions and recovery statements need both signatures", async () => {
  const { chain, order, decide } = start({ key: bank.key });
  const rotation = {
    kind: "rotate-institution",
    bic,
    currentKey: bank.key,
    key: classical.key,
    overlapSeconds: 0,
  } as const;
  expect(order(rotation, bank.stripped)).toBe(missingSecondSignature);
  expect(decide(rotation, governor.stripped)).toContain(missingSecondSignature);
  expect(order(rotation)).toBe("");
  const recover = async (sign: typeof governor.sign) => {
    const text = JSON.stringify(await signRecovery(chain.chainId, [{ ...governor, sign }]));
    return checkRecoveryStatement(parseRecovery(text)!, chain.chainId, chain.ledger.state.governance, verifySignature);
  };
  expect(await recover(governor.sign)).toBe("");
  expect(await recover(governor.stripped)).toContain("0 good signatures");
});

test("a bank with a second key never has a delegate without one", () => {
  const reason = "its delegate needs one";
  expect(() => start({ key: bank.key, delegate })).toThrow(reason);
  const { chain, order, decide } = start({ key: classical.key, delegate });
  expect(
    order(
      { kind: "rotate-institution", bic, currentKey: classical.key, key: bank.key, overlapSeconds: 60 },
      classical.sign,
    ),
  ).toBe("");
  expect(chain.ledger.state.institutions[0]?.delegate).toBeUndefined();
  expect(decide({ kind: "delegate-institution", bic, delegate })).toContain(reason);
  expect(decide({ kind: "add-institution", institution: { bic: "QSWBUS33XXX", key: bank.key, delegate } })).toContain(
    reason,
  );
});

test("requiring second keys locks out no signer, and keeps out keys without one", () => {
  const { chain, decide } = start({ key: classical.key });
  expect(decide({ kind: "require-second-keys" })).toContain(`${bic} has none`);
  expect([decide({ kind: "suspend-institution", bic }), decide({ kind: "require-second-keys" })]).toEqual(["", ""]);
  chain.reopen();
  expect(decide({ kind: "resume-institution", bic })).toContain(`${bic} has none`);
  const weakGovernors = { threshold: 1, keys: [classical.key] };
  expect(decide({ kind: "set-governance", ...weakGovernors })).toContain("has none");
  expect(decide({ kind: "require-second-keys", required: false })).toBe("");
  expect(decide({ kind: "resume-institution", bic })).toBe("");
});

test("second keys cannot be required while a former key without one still signs", () => {
  const { chain, decide } = start({ key: classical.key });
  expect(decide({ kind: "rotate-institution", bic, key: bank.key, overlapSeconds: 3_600 })).toBe("");
  expect(decide({ kind: "require-second-keys" })).toContain(`a former key of ${bic}`);
  chain.execute([], {}, { minutes: 60 });
  expect(decide({ kind: "require-second-keys" })).toBe("");
});

test("required second keys apply to netting agents", () => {
  const { decide } = start({ key: bank.key }, undefined, {
    institutions: memberTerms.map(({ bic }, i) => ({ bic, key: signerOf(10 + i).key })),
    accounts: memberTerms.map(({ bic }) => ({ institution: bic, currency: "EUR", openingBalance: 1 })),
  });
  const setAgent = (key: string) =>
    decide({ kind: "change-netting-group", group: "retail", agent: { key, address: "https://a" } });
  expect(decide(opening())).toBe("");
  expect(decide({ kind: "require-second-keys" })).toContain("the netting agent of retail has none");
  expect([setAgent(bank.key), decide({ kind: "require-second-keys" })]).toEqual(["", ""]);
  expect(setAgent(classical.key)).toContain("the netting agent of retail has none");
  expect(decide(opening({}, "other"))).toContain("the netting agent of other has none");
});

test("a hybrid key's approvals in the state are bounded", () => {
  const openers = [4, 5, 6, 7].map((fill) => signerOf(fill, false));
  const { chain, execute } = start(
    { key: bank.key },
    { threshold: 5, keys: [governor, ...openers].map(({ key }) => key) },
  );
  const reasons = Array.from({ length: maxHybridApprovals.routine + 2 }, (_, nonce) => {
    const proposal = {
      // The last one is urgent, and has room of its own.
      action: { kind: nonce > maxHybridApprovals.routine ? "suspend-institution" : "resume-institution", bic },
      expiresAt: chain.genesis.time + 86_400_000,
      nonce,
    } as const;
    return [openers[nonce % 4]!, governor].map((signer) =>
      execute(buildProposalTransaction(chain.chainId, "approval", proposal, [signer])),
    );
  });
  expect(reasons.flat().filter(Boolean)).toEqual(["its key has approved 24 proposals that are still open"]);
  chain.reopen();
});

test("a site's request has the same hash when it is signed again", () => {
  const { chainId } = testChain();
  const signed = (epoch: number) =>
    buildSiteTransaction(
      chainId,
      epoch,
      { kind: "activate-protocol", version: 2 },
      { ...bank, site: "a", role: "operator" },
    ).bytes;
  expect(signed(1)).not.toEqual(signed(1));
  expect(transactionHash(signed(1))).toEqual(transactionHash(signed(1)));
  expect(transactionHash(signed(1))).not.toEqual(transactionHash(signed(2)));
});
