/** Checks the protocol's models with TLC. */
import { describe } from "vitest";
import { scenario } from "../../../testkit/scenario.ts";
import { type Check, checks } from "./tla-model-check-cases.ts";
import { renderMemberConstants, renderWorldModule } from "./tla-model-instances.ts";
import { runTlc } from "./tlc.ts";

const configurations = {
  Simplex: "SYMMETRY Symmetry\nINIT Init\nNEXT Next\nINVARIANT Safety\n",
  BlockTime: "INIT Init\nNEXT Next\nINVARIANTS TimeIsBounded SomeCorrectLeaderIsAccepted\n",
  TimeGap: "INIT Init\nNEXT Next\nINVARIANTS OnlyAQuorumMovesTime ConfirmersVote\n",
  Progress: "SPECIFICATION Spec\nPROPERTY PaymentBecomesFinal\n",
  Patience: "INIT Init\nNEXT Next\nINVARIANT PaymentIsFinalInTime\n",
  Zones: "INIT Init\nNEXT Next\nINVARIANTS HeldByItsZone OthersNeverWait\n",
  FinalAnswers: "INIT Init\nNEXT Next\nINVARIANTS RejectionIsFinal UsedIdHasAnAnswer\n",
  Shards: "INIT Init\nNEXT Next\n",
  Proposals:
    "INIT Init\nNEXT Next\nINVARIANTS AnEndIsFinal AWithdrawalIsFinal AReferenceFundsOnce DueProposalsCanExecute\n",
  Convictions:
    "INIT Init\nNEXT Next\nINVARIANTS ConvictedLeadNoView SetBearsTheChange PowerIsKeptOnlyIfNeeded OneEpochPerOffender\n",
  Coverage:
    "INIT Init\nNEXT Next\nINVARIANTS NoDegradationByByzantineVotes NothingWaitsForLong RecoveredRegionIsRequired\n",
};

async function checkModel({ model, mutant = "none", world, constants: more = "", invariants }: Check): Promise<string> {
  const constants = world ? renderMemberConstants(world) : `CONSTANTS Mutant = "${mutant}" ${more}\n`;
  const modules = world ? { World: renderWorldModule(world, mutant) } : {};
  const config = constants + configurations[model] + (invariants ? `INVARIANTS ${invariants.join(" ")}\n` : "");
  const { verdict, states, depth, output } = await runTlc(model, config, modules, { isShort: model === "Shards" });
  const wanted = mutant === "none" ? "holds" : model === "Progress" ? "property" : "invariant";
  if (verdict !== wanted) throw new Error(`${verdict} instead of ${wanted}\n${output}`);
  return mutant === "none" ? `${states} states, ${depth} steps deep` : `found out after ${states} states`;
}

/** Defines a scenario for each check that `isSelected` accepts. */
export function defineModelChecks(isSelected: (check: Check) => boolean): void {
  describe.concurrent("TLC", () => {
    for (const check of checks.filter(isSelected))
      scenario(`${check.model}: ${check.mutant ? "without a rule, " : ""}${check.what}`, () => checkModel(check));
  });
}
