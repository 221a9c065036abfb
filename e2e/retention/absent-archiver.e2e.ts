/** Replaces all validators under load while the archiver is dead, and then proves the first payment without any. */
import { readdirSync } from "node:fs";
import { expect, onTestFinished } from "vitest";
import { findTrailFolders } from "../../cli/audit/trail-folders.ts";
import { startLoad } from "../../cli/live/load/load-generator.ts";
import { buildReleaseImage, nextRelease } from "../../testkit/releases/builds.ts";
import { scenario } from "../../testkit/scenario.ts";
import { commandLine } from "../../testkit/swarm/command-line.ts";
import { frankfurt, stockholm } from "../../testkit/swarm/manifests.ts";
import { findCondition, isSteady } from "../../testkit/swarm/status.ts";
import { startSwarm } from "../../testkit/swarm/swarm.ts";
import { eventually } from "../../testkit/wait.ts";

const rollout = { strategy: "BlueGreen", shadow: { minBlocks: 5, minPayments: 10 }, rollbackWindowSeconds: 0 };

scenario("a rollout while the archiver is away", async () => {
  await using swarm = await startSwarm("quickstart", { rollout });
  const { image } = await buildReleaseImage(nextRelease, swarm.directory, ["validator", "gateway"]);
  const blues = () => readdirSync(swarm.view.layout.volumes).filter((name) => name.endsWith("-g1"));
  const archiveIsCurrent = () =>
    swarm.waitForStatus("the archive is current", ({ archive }) => archive?.state === "Current", 90_000);
  await archiveIsCurrent();
  const archiver = swarm.pod("quickstart-archive-main-0");
  await archiver.hold();
  const payment = swarm.bank(frankfurt).pay(stockholm);
  await payment.expectSettledOnce();
  const load = await startLoad(swarm, 200, 200);
  onTestFinished(load.stop);
  await swarm.patchSpec({ image });
  await swarm.waitForStatus(
    "the blues wait for the archive",
    (status) => findCondition(status, "Reconciling")?.reason === "AwaitingArchive",
    240_000,
  );
  await load.stop();
  expect(blues()).toHaveLength(4);

  await archiver.release();
  await swarm.waitForStatus("the blues are gone", isSteady, 180_000);
  await eventually(() => expect(blues()).toEqual([]), 30_000);
  // On an idle chain, the operator learns of an archiver's report only with each validator's next periodic status.
  await archiveIsCurrent();

  const urls = swarm.validators().map(({ url }) => url);
  for (const validator of swarm.validators()) await validator.hold();
  const { run } = commandLine(swarm.cluster);
  const { cert, key, ca } = swarm.tlsFiles;
  const sources = `--archive https://localhost:${archiver.port("rpc")} --validator ${urls.join(" ")}`;
  await run(`swarm proof fetch ${payment.uetrs[0]} --cert ${cert} --key ${key} --ca ${ca} ${sources}`);
  expect(await run(`swarm proof verify ${payment.uetrs[0]}.proof`)).toContain("VALID");
  expect(findTrailFolders(archiver.volume())).toHaveLength(8);
  return await run(`swarm audit verify-archive ${archiver.volume()}`);
});
