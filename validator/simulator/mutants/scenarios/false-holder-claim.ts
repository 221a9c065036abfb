/**
 * A member pushes a payment's batch to one peer, and announces that all have it. The client asks that peer. Until a
 * block has the batch, only one member's claim says that a third one holds it.
 */
import assert from "node:assert";
import { createHarness } from "../harness.ts";
import { type Scenario, Violation } from "../violation.ts";

export const falseHolderClaim: Scenario = {
  name: "false-holder-claim",
  async run(seed) {
    const harness = createHarness({
      seed,
      limits: { acceptTimeoutMs: 1_000 },
      port: (node, port) => ({
        ...port,
        request: (peer, protocol, bytes, timeoutMs) =>
          node === 3 && protocol === "batch" && peer !== harness.swarm.nodes[0]?.name
            ? Promise.resolve({ kind: "ok", bytes: new Uint8Array(0) })
            : port.request(peer, protocol, bytes, timeoutMs),
      }),
    });
    const { swarm } = harness;
    await swarm.startAll();
    harness.intercept((_from, _to, { kind }, bytes) => (kind === "batch" ? bytes : undefined));
    const payment = swarm.message({ id: "a" });
    const claimed = swarm.submit(3, payment);
    await harness.runFor(200 + 100 * swarm.world.random());
    assert(claimed.result?.kind === "accepted", "the faulty member does not claim that others hold its batch");
    assert(
      swarm.nodes[0]?.events.some(({ kind }) => kind === "batch-stored"),
      "the batch was not pushed",
    );
    const asked = swarm.submit(0, payment);
    await harness.until(() => asked.result !== undefined, 5_000, "liveness", "the client gets an answer");
    if (asked.result?.kind !== "not-ready")
      throw new Violation("no single member is trusted", `the client's answer is ${asked.result?.kind}`);
    harness.intercept((_from, _to, _message, bytes) => bytes);
    await harness.settled(["a"], 30_000, "liveness");
  },
};
