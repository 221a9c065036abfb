/** What every program serves as `/metrics` once it has worked, as Prometheus' own linter judges it. */
import { spawnSync } from "node:child_process";
import { hash } from "node:crypto";
import { join } from "node:path";
import { beforeAll, expect, test } from "vitest";
import { keyNamed } from "../../protocol/ledger/testing/netting.ts";
import { install } from "../../testkit/programs/programs.ts";
import { useCleanup, useSwarm } from "../../testkit/scenario.ts";
import { startPostgres } from "../../testkit/servers/postgres.ts";
import { createAgent } from "../../testkit/swarm/extensions.ts";
import { oneGovernor } from "../../testkit/swarm/governance.ts";
import { frankfurt, manifestPath, stockholm } from "../../testkit/swarm/manifests.ts";
import { agentPort, groupOf } from "../../testkit/swarm/netting-group.ts";
import type { Swarm } from "../../testkit/swarm/swarm.ts";
import { threeBanks } from "../../testkit/swarm/three-banks.ts";
import { eventually } from "../../testkit/wait.ts";

const promtool = join(install("debian-prometheus"), "usr/bin/promtool");
const genesis = { ...threeBanks().genesis, governance: oneGovernor };
const shared = useSwarm("quickstart", { genesis, gateway: { netting: {} }, archive: { intervalSeconds: 1 } });
const defer = useCleanup();
let swarm: Swarm;

beforeAll(async () => {
  swarm = await shared();
  const postgres = await startPostgres(swarm.cluster.ports.port("postgres"));
  defer(postgres.close);
  await swarm.objects.createSecret("books-app", { uri: postgres.secret.uri });
  await swarm.objects.createSecret("books-ca", { "ca.crt": postgres.secret["ca.crt"] });
  await swarm.cli("apply", "-f", manifestPath("extensions/export"));

  await swarm.objects.createSecret("retail-agent", { "agent.key": hash("sha256", "agent") });
  await createAgent(swarm, { port: agentPort });
  const group = await groupOf(swarm);
  await group.open(keyNamed("agent").key, "100.00:1000.00", "--notice 4");
  await swarm.bank(frankfurt).pay(stockholm, { count: 20 }).expectSettledOnce();
});

function lint(metrics: string) {
  const { status, stderr } = spawnSync(promtool, ["check", "metrics"], { input: metrics, encoding: "utf8" });
  return { status, stderr };
}

/** An empty text passes too, so this waits until `metric` is above zero. */
async function expectNoComplaints(scrape: () => Promise<string>, metric: string): Promise<void> {
  await eventually(async () => expect(await scrape()).toMatch(new RegExp(`^${metric}(\\{.*\\})? [1-9]`, "m")));
  expect(lint(await scrape())).toEqual({ status: 0, stderr: "" });
}

test.for([
  ["validator", "consensus_height"],
  ["gateway", "gateway_payments_total"],
  ["archiver", "process_resident_memory_bytes"],
  ["exporter", "swarm_exporter_bookings_total"],
  ["netting-agent", "swarm_netting_following"],
] as const)("promtool accepts the metrics of the %s", ([component, metric]) =>
  expectNoComplaints(() => swarm.pods(component)[0]!.metrics(), metric),
);

// It runs in the test's process.
test("promtool accepts the metrics of the operator", () =>
  expectNoComplaints(async () => (await swarm.cluster.metrics.scrape()).text, "\\w*reconcile\\w*"));

test("promtool refuses a gauge that is named like a counter", () => {
  expect(lint("# HELP files_total Files.\n# TYPE files_total gauge\nfiles_total 1\n")).toMatchObject({ status: 3 });
});
