/** Runs every checker. The most informative ones come first, so look at the first violation. */

import type { History, Violation } from "../run-history-types.ts";
import { checkAgreement } from "./agreement.ts";
import { checkBusinessDays } from "./business-days.ts";
import { checkDeadlines } from "./deadlines.ts";
import { checkControls, checkUndoing } from "./decisions-hold.ts";
import { checkDurability } from "./durability.ts";
import { checkConvictions } from "./equivocator-conviction.ts";
import { checkPayments } from "./exactly-once-settlement.ts";
import { checkFinalRejections } from "./final-rejections.ts";
import { checkFunding } from "./funding.ts";
import { checkGovernanceCanAct } from "./governance-can-act.ts";
import { checkLinks } from "./links.ts";
import { checkLiveness } from "./liveness.ts";
import { checkMemory } from "./memory.ts";
import { checkConservation } from "./money-conservation.ts";
import { checkAccusations } from "./no-false-accusations.ts";
import { checkCheckpoints } from "./no-needless-checkpoint-sync.ts";
import { checkRetries, checkStarvation } from "./no-starvation.ts";
import { checkNumberedOnce, checkPaidOnce } from "./paid-once.ts";
import { checkPendingPayments } from "./pending-payments.ts";
import { checkQueueOrder } from "./queue-order.ts";
import { checkQuiet } from "./quiet.ts";
import { checkReadiness } from "./readiness.ts";
import { checkCoverage, checkPrivates } from "./region-coverage.ts";
import { checkReservations } from "./reservations.ts";
import { checkRevokedKeys } from "./revoked-keys.ts";
import { checkSigningRules } from "./signing-rules.ts";
import { checkElectorates } from "./validator-set-changes.ts";
import { checkZoneCertificates } from "./zone-certificates.ts";

/** Returns violations of what must hold at any time, under any faults. */
export function checkSafety(history: History): readonly Violation[] {
  return [
    ...checkSigningRules(history),
    ...checkAgreement(history),
    ...checkDurability(history),
    ...checkZoneCertificates(history),
    ...checkElectorates(history),
    ...checkAccusations(history),
    ...checkDeadlines(history),
    ...checkMemory(history),
    ...checkCheckpoints(history),
  ];
}

/** Returns all violations in the history of a world that healed; empty if there are none. */
export function checkAll(history: History, livenessBoundMs: number): readonly Violation[] {
  return [
    ...checkSafety(history),
    ...checkLiveness(history, livenessBoundMs),
    ...checkFinalRejections(history),
    ...checkStarvation(history, livenessBoundMs),
    ...checkRetries(history),
    ...checkGovernanceCanAct(history, livenessBoundMs),
    ...checkCoverage(history),
    ...checkPrivates(history),
    ...checkReadiness(history),
    ...checkQuiet(history),
    ...checkPayments(history),
    ...checkPaidOnce(history),
    ...checkNumberedOnce(history),
    ...checkPendingPayments(history),
    ...checkReservations(history),
    ...checkBusinessDays(history),
    ...checkQueueOrder(history),
    ...checkConservation(history),
    ...checkFunding(history),
    ...checkLinks(history),
    ...checkConvictions(history),
    ...checkRevokedKeys(history),
    ...checkUndoing(history),
    ...checkControls(history),
  ];
}
