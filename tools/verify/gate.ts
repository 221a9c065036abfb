/** What every change must pass. It needs nothing but npm, and at most 15 minutes on two slow cores. */
import { checkCommand } from "./suites.ts";

/**
 * The slow tests of the gate, as paths or folders; it also runs every `*.io.test.ts`. Together they may take ten minutes of
 * CPU time. `npm run verify` runs all others, and prints what each costs.
 */
export const gateFiles: readonly string[] = [
  // The programs work together: the operator, validators, gateways and the CLI as real processes.
  "e2e/integration/demo.slow.test.ts",
  "e2e/integration/gossip-only.slow.test.ts",
  "e2e/integration/killed-gateway.slow.test.ts",

  // Money is conserved, a payment is made once, and no answer or proof says anything else.
  "protocol/ledger/payments/bundle-execution.slow.test.ts",
  "protocol/ledger/payments/pending/execution.slow.test.ts",
  "protocol/ledger/proofs/settlement-proof.slow.test.ts",
  "gateway/outcomes/idempotency.slow.test.ts",
  "gateway/submission/final-answers.slow.test.ts",
  "gateway/submission/courier.slow.test.ts",
  "gateway/one-authority.slow.test.ts",
  "gateway/second-reference.slow.test.ts",
  "validator/driver/driver.slow.test.ts",

  // Only the right keys sign, a quorum never signs two histories, and a member that signs twice is convicted.
  "protocol/consensus/cluster.slow.test.ts",
  "gateway/submission/payment-bundler.slow.test.ts",
  "validator/driver/conviction.slow.test.ts",
  "validator/driver/key-rotation.slow.test.ts",

  // No site, governor or clock can stop the chain or take it over.
  "protocol/ledger/governance/proposals.slow.test.ts",
  "protocol/ledger/governance/sites/hostile-site.slow.test.ts",
  "validator/driver/block-time.slow.test.ts",

  // What was durable survives a crash, and a validator or a whole chain comes back from a checkpoint.
  "validator/storage/store.slow.test.ts",
  "validator/storage/crash-recovery.slow.test.ts",
  "validator/storage/file-system-disk.slow.test.ts",
  "validator/driver/rejoin.slow.test.ts",
  "validator/driver/catch-up/handover-transfer.slow.test.ts",
  "archive/checkpoint/write.slow.test.ts",
  "gateway/chain-restore.slow.test.ts",
];

/** The parts that come before the slow tests, by name. The gate stops at the first part that fails. */
export const gateCommands: Readonly<Record<string, string>> = {
  check: checkCommand,
  unit: "npm test",
  seeds: "npm run simulate -- --seeds 20",
};
