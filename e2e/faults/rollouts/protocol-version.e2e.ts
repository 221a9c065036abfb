/** This release and the next one work together, in both directions, until the next protocol version begins. */
import { hash } from "node:crypto";
import { expect } from "vitest";
import { readSeed } from "../../../operator/apply/read-key-secrets.ts";
import { recordBound, timeBound } from "../../../testkit/bounds.ts";
import { underLoad } from "../../../testkit/faults/load.ts";
import { buildReleaseImage, laterRelease, release } from "../../../testkit/releases/builds.ts";
import { scenario, useLogDirectory } from "../../../testkit/scenario.ts";
import { waitUntilReconciled } from "../../../testkit/swarm/changes.ts";
import { commandLine } from "../../../testkit/swarm/command-line.ts";
import { proveKeyFile } from "../../../testkit/swarm/governor-keys.ts";
import { frankfurt } from "../../../testkit/swarm/manifests.ts";
import { type Swarm, startSwarm } from "../../../testkit/swarm/swarm.ts";
import { eventually } from "../../../testkit/wait.ts";
import { validatorsOnly } from "../specs.ts";

/** Many messages cause many blocks: the next protocol version begins 64 blocks later. */
const load = { intervalMs: 50, paymentsPerMessage: 20 };
const directory = useLogDirectory("protocol-version-");

const seedOf = (person: string) => hash("sha256", person);
const keyOf = (person: string) => readSeed(seedOf(person))?.publicKey;

/** Afterwards two of three people govern, and the operator governs only validators. */
async function replaceGovernors(swarm: Swarm): Promise<void> {
  const { save, run } = commandLine(swarm.cluster);
  const people = ["ada", "ben", "cy"];
  for (const person of ["founder", ...people]) save(`${person}.hex`, seedOf(person));
  save("operator.hex", (await swarm.seeds()).get("")!);
  save("governors.yaml", { kind: "set-governance", threshold: 2, keys: people.map(keyOf) });
  for (const person of people)
    await run(`swarm key prove ${person}.hex --chain ${swarm.status()?.chainId} > ${person}.proof`);
  save("fund.yaml", { kind: "fund", institution: frankfurt, currency: "EUR", amount: "1.00", reference: "T2-1" });
  await run(
    "swarm governance propose quickstart -f governors.yaml --proof ada.proof ben.proof cy.proof --sign founder.hex",
  );
  await expect(run("swarm governance propose quickstart -f fund.yaml --sign operator.hex")).rejects.toThrow();
  await run("swarm governance propose quickstart -f fund.yaml --sign ada.hex ben.hex");
}

scenario("adjacent releases replace each other, then protocol version 2 gets new governors and a seat", async () => {
  const later = await buildReleaseImage(laterRelease, directory);
  const current = await buildReleaseImage(release, directory);
  const genesis = { governance: { keys: [keyOf("founder")], proofs: [proveKeyFile(seedOf("founder"), "quickstart")] } };
  await using swarm = await startSwarm("quickstart", { ...validatorsOnly, image: later.image, genesis }, { directory });
  async function change(spec: Record<string, unknown>): Promise<void> {
    await swarm.patchSpec(spec);
    await waitUntilReconciled(swarm, 60_000);
  }
  const { payments, lastSettledMs, summary } = await underLoad(swarm, load, async () => {
    await change({ image: current.image });
    await change({ image: later.image });
    await change({ protocolVersion: 2 });
    await replaceGovernors(swarm);
    await change({ replicas: 5 });
  });
  recordBound("faults/load-settles", lastSettledMs);
  await timeBound("faults/load-settles", () =>
    eventually(() => {
      for (const { status } of swarm.view.state.seats())
        expect(status?.settledPayments).toBeGreaterThanOrEqual(payments);
    }),
  );
  return summary;
});
